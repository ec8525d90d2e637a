// The safety limits alone. tests/sim/rules has them in a closed loop.
#include <array>
#include <cmath>
#include <cstdint>

#include <doctest/doctest.h>

#include "plan/pipeline/demand/last_load.hpp"
#include "plan/pipeline/limits/safety.hpp"

namespace dynaplan::plan::testing::safety_test {
namespace {

using pipeline::Amounts;
using pipeline::GrowthBound;
using pipeline::ReplicaGroup;

constexpr Amounts unlimited{HUGE_VAL, HUGE_VAL, HUGE_VAL};

ReplicaGroup group(std::int64_t desired, std::int64_t ready, std::int64_t target) {
    return {.desired = Replicas{desired},
            .ready = Replicas{ready},
            .most = Replicas{100},
            .takes = {1.0, 0.0, 1.0},
            .target = Replicas{target}};
}

// The count of one group after limits 1 and 2.
std::int64_t kept(ReplicaGroup one, double load, Amounts spare = unlimited) {
    const Replicas proposed = one.target;
    const bool changed = pipeline::keep_serving({&one, 1}, load, load > 0.0, spare).has_value();
    CHECK(changed == (one.target != proposed));
    return one.target.count();
}

TEST_CASE("safety: a scale-down keeps the serving replicas that the load needs") {
    CHECK(kept(group(10, 10, 7), 6.5) == 7);
    CHECK(kept(group(10, 10, 2), 6.5) == 7);
    CHECK(kept(group(10, 10, 2), 30.0) == 10);
    CHECK(kept(group(10, 4, 4), 6.5) == 4);
    CHECK(kept(group(10, 10, 0), 0.0) == 0);

    ReplicaGroup by_index = group(4, 3, 3);
    by_index.unready_kept = Replicas{1};
    CHECK(kept(by_index, 2.5) == 4);
    CHECK(kept(by_index, 1.5) == 3);
}

TEST_CASE("safety: a maximum and a budget come first") {
    ReplicaGroup limited = group(10, 10, 5);
    CHECK(kept(limited, 8.0, {1.0, HUGE_VAL, HUGE_VAL}) == 6);
    CHECK(kept(limited, 8.0, {HUGE_VAL, HUGE_VAL, 0.0}) == 5);
    limited.most = Replicas{7};
    CHECK(kept(limited, 8.0) == 7);
}

TEST_CASE("safety: a role that gets requests has a replica in a pool that can start one") {
    std::array pools{group(5, 0, 5), group(0, 0, 0)};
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

TEST_CASE("safety: a need that rises with each step counts only if more is served, or nothing has queued") {
    // Any batch passes for the limit, so the need is always a little more than there is.
    const auto bound_after_steps = [](int queued_steps, const auto& served) {
        GrowthBound bound;
        Replicas ready{6};
        for (int step = 0; step < 12; ++step) {
            const double need = 1.2 * static_cast<double>(ready.count());
            bound.observe(at_seconds(120.0 * step), need, ready, served(ready.count()), step < queued_steps);
            ready = std::min(bound.most().value_or(ready), Replicas{std::llround(1.2 * need)});
        }
        return bound.most().value_or(ready).count();
    };
    const auto same = [](std::int64_t) { return 600.0; };
    CHECK(bound_after_steps(12, same) == 17);
    CHECK(bound_after_steps(4, same) == 17);
    CHECK(bound_after_steps(0, same) > 100);
    CHECK(bound_after_steps(12, [](std::int64_t ready) { return 100.0 * static_cast<double>(ready); }) > 100);
}

TEST_CASE("safety: a higher price does not make the replicas of a role seem lost") {
    pipeline::LastLoad last;
    last.measure(at_seconds(0.0), 19.0, 19.0, 57.0);
    last.scale(3.0);
    CHECK_FALSE(last.lost_most(at_seconds(5.0), 19.0));
    CHECK(last.lost_most(at_seconds(5.0), 9.0));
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

}  // namespace
}  // namespace dynaplan::plan::testing::safety_test
