// The safety limits, alone and in a closed loop.
#include <array>
#include <cmath>
#include <cstdint>

#include <doctest/doctest.h>

#include "plan/pipeline/decide/safety.hpp"
#include "pooled_fleet.hpp"

namespace dynaplan::plan::testing {
namespace {

using pipeline::Amounts;
using pipeline::GrowthBound;
using pipeline::Workload;

constexpr Amounts unlimited{HUGE_VAL, HUGE_VAL, HUGE_VAL};

Workload workload(std::int64_t desired, std::int64_t ready, std::int64_t target) {
    return {.desired = Replicas{desired},
            .ready = Replicas{ready},
            .most = Replicas{100},
            .takes = {1.0, 0.0, 1.0},
            .target = Replicas{target}};
}

// The count of one workload after limits 1 and 2.
std::int64_t kept(Workload one, double load, Amounts spare = unlimited) {
    const Replicas proposed = one.target;
    const bool changed = pipeline::keep_serving({&one, 1}, load, load > 0.0, spare).has_value();
    CHECK(changed == (one.target != proposed));
    return one.target.count();
}

TEST_CASE("safety: a scale-down keeps the serving replicas that the load needs") {
    CHECK(kept(workload(10, 10, 7), 6.5) == 7);
    CHECK(kept(workload(10, 10, 2), 6.5) == 7);
    CHECK(kept(workload(10, 10, 2), 30.0) == 10);
    CHECK(kept(workload(10, 4, 4), 6.5) == 4);
    CHECK(kept(workload(10, 10, 0), 0.0) == 0);

    Workload by_index = workload(4, 3, 3);
    by_index.unready_kept = Replicas{1};
    CHECK(kept(by_index, 2.5) == 4);
    CHECK(kept(by_index, 1.5) == 3);
}

TEST_CASE("safety: a maximum and a budget come first") {
    Workload limited = workload(10, 10, 5);
    CHECK(kept(limited, 8.0, {1.0, HUGE_VAL, HUGE_VAL}) == 6);
    CHECK(kept(limited, 8.0, {HUGE_VAL, HUGE_VAL, 0.0}) == 5);
    limited.most = Replicas{7};
    CHECK(kept(limited, 8.0) == 7);
}

TEST_CASE("safety: a role that gets requests has a replica in a pool that can start one") {
    std::array pools{workload(5, 0, 5), workload(0, 0, 0)};
    pools[0].can_start = false;
    Amounts spare = unlimited;
    CHECK_FALSE(keep_serving(pools, 0.0, false, spare));
    CHECK(keep_serving(pools, 0.0, true, spare) == SafetyLimit::not_zero);
    CHECK(pools[1].target == Replicas{1});
    CHECK_FALSE(keep_serving(pools, 0.0, true, spare));
}

TEST_CASE("safety: growth is bounded by the highest need of 30 hours") {
    GrowthBound bound;
    CHECK_FALSE(bound.most());
    bound.observe(at_seconds(0.0), 20.0, Replicas{20}, 2000.0);
    bound.observe(at_seconds(29.0 * 3600.0), 5.0, Replicas{5}, 500.0);
    CHECK(bound.most() == Replicas{43});
    bound.observe(at_seconds(31.0 * 3600.0), 5.0, Replicas{5}, 500.0);
    CHECK(bound.most() == Replicas{13});
}

TEST_CASE("safety: beyond the bound, each step must have raised the work served") {
    // The role takes all that the bound allows.
    const auto size_after_steps = [](const auto& served) {
        GrowthBound bound;
        Replicas ready{5};
        for (int step = 0; step < 40; ++step) {
            bound.observe(at_seconds(200.0 * step), 5.0, ready, served(ready.count(), step));
            ready = bound.most().value_or(ready);
        }
        return ready.count();
    };
    CHECK(size_after_steps([](std::int64_t, int) { return 400.0; }) == 13);
    CHECK(size_after_steps([](std::int64_t, int step) { return step % 2 == 0 ? 200.0 : 400.0; }) <= 26);
    CHECK(size_after_steps(
              [](std::int64_t, int step) { return step % 2 == 0 ? 40.0 : 100.0 + 20.0 * step; }) == 13);
    const std::int64_t limited = size_after_steps(
        [](std::int64_t ready, int) { return std::min(10.0 * static_cast<double>(ready), 400.0); });
    CHECK(limited >= 40);
    CHECK(limited <= 104);
}

TEST_CASE("safety: a restarting replica with a low index costs no serving replica") {
    const TestPool spot{{"spot", Role::decode, 2.0}, 1.0, 5};
    const TestPool on_demand{{"on-demand", Role::decode, 7.0}};
    for (const auto& pools : {std::vector{spot, on_demand}, std::vector<TestPool>{{{}, 1.0, 5}}}) {
        for (const double load : {2.5, 3.7}) {
            PooledFleet fleet{pools, {{"scale_down_window_s", 20.0}}};
            fleet.run(1200);
            fleet.load = load;
            fleet.pools[0].down = 1;
            std::int64_t fewest = INT64_MAX;
            for (int t = 0; t < 900; t += PooledFleet::step_s) {
                fleet.run(PooledFleet::step_s);
                fewest = std::min(fewest, fleet.ready(0) + (pools.size() > 1 ? fleet.ready(1) : 0));
            }
            INFO(pools.size(), " pools, load ", load);
            CHECK(static_cast<double>(fewest) >= load);
        }
    }
}

TEST_CASE("safety: a far higher capacity does not shorten a configured scale-down window") {
    PooledFleet fleet{{{{}, 1.0, 20}}, {{"scale_down_window_s", 1200.0}, {"itl", 13.0}}};
    fleet.load = 2.0;
    fleet.run(300);
    fleet.feed(ConfigChanged{{{"itl", 50.0}}});
    fleet.run(840);
    CHECK(fleet.ready(0) == 20);
    fleet.run(900);
    CHECK(fleet.ready(0) <= 4);
}

TEST_CASE("safety: a pool that was too slow is used when no other has stock") {
    PooledFleet fleet{{{{"spot", Role::decode, 2.0}, 1.0, 5}, {{"on-demand", Role::decode, 5.0}, 6.0}}};
    fleet.run(900);
    REQUIRE(fleet.result(1).reason == PoolReason::too_slow);
    fleet.pools[1].slowdown = 1.0;
    fleet.pools[0].stock = 0;
    fleet.run(900);
    CHECK(fleet.run(900) > 0.95);
}

}  // namespace
}  // namespace dynaplan::plan::testing
