// The fleet keeps what the load needs while its engines restart or change their speed.
#include <algorithm>
#include <cmath>
#include <cstdint>
#include <vector>

#include <doctest/doctest.h>

#include "steady_rig.hpp"

namespace dynaplan::unattended::serving_test {
namespace {

double lowest_load(SteadyRig& fleet, double seconds) {
    double lowest = HUGE_VAL;
    fleet.run(seconds);
    for (const Rig::Tick& tick : fleet.ticks) {
        if (tick.at > fleet.now - seconds)
            lowest = std::min(lowest, tick.stages.demand.load.value_or(HUGE_VAL));
    }
    REQUIRE(lowest < HUGE_VAL);
    return lowest;
}

TEST_CASE("measured load: engines that become faster are not taken for idle") {
    for (const double slowness : {0.7, 0.5, 0.3}) {
        CAPTURE(slowness);
        SteadyRig fleet{without_pools(10)};
        fleet.load = 8.0;
        fleet.run(1800);
        fleet.pool(0).set_slowness(slowness);
        const double load = fleet.load * fleet.replica_rps / fleet.pool().replica_rps();
        // The batches are now smaller than any before, so the capacity is known only after some steps down.
        CHECK(fleet.run(1800) == 1.0);
        INFO(fleet.history());
        const DemandResult& demand = fleet.stages().demand;
        CHECK(demand.most_load.value_or(demand.load.value()) >= 0.9 * load);
        CHECK(static_cast<double>(fleet.target()) <= 1.2 * load + 1.0);
    }
}

TEST_CASE("measured load: the time from a restart to the first report is not taken for idle") {
    SteadyRig fleet{without_pools(10)};
    fleet.load = 8.0;
    fleet.run(600);
    const double before = lowest_load(fleet, 60);
    fleet.planner.resume(at_seconds(fleet.now + 1));
    fleet.on_report = [](FpmArrived&) { return false; };
    fleet.run(step_s);
    fleet.on_report = {};
    CHECK(lowest_load(fleet, 60) >= 0.95 * before);
}

TEST_CASE("safety: a restarting replica with a low index costs no serving replica") {
    for (const auto& pools :
         {std::vector{priced("spot", 2.0, 5), priced("on-demand", 7.0)}, without_pools(5)}) {
        for (const double load : {2.5, 3.7}) {
            SteadyRig fleet{pools, {{"scale_down_window_s", 20.0}}};
            fleet.run(1200);
            fleet.load = load;
            // The workload removes the highest index first.
            fleet.on_inventory = [&](InventoryRead& read) {
                if (read.pool == pools[0].config.name)
                    read.unready_removed_first = Replicas{fleet.pool(0).held() - fleet.ready(0)};
            };
            std::int64_t fewest = INT64_MAX;
            for (int t = 0; t < 900; t += 5) {
                fleet.pool(0).set_stock(std::max<std::int64_t>(0, fleet.target(0) - 1));
                fleet.run(step_s);
                fewest = std::min(fewest, fleet.ready());
            }
            INFO(pools.size(), " pools, load ", load);
            CHECK(static_cast<double>(fewest) >= load);
        }
    }
}

TEST_CASE("safety: a far higher capacity does not shorten a configured scale-down window") {
    SteadyRig fleet{without_pools(20), {{"scale_down_window_s", 1200.0}, {"itl", 13.0}}};
    fleet.load = 2.0;
    fleet.run(300);
    fleet.feed(ConfigChanged{{{"itl", 50.0}}});
    fleet.run(840);
    CHECK(fleet.ready(0) == 20);
    fleet.run(900);
    CHECK(fleet.ready(0) <= 4);
}

TEST_CASE("safety: a pool that was too slow is used when no other has stock") {
    SteadyRig fleet{{priced("spot", 2.0, 5), priced("on-demand", 5.0, 0, 6.0)}};
    fleet.run(900);
    REQUIRE(fleet.result(1).reason == PoolReason::too_slow);
    fleet.pool(1).set_slowness(1.0);
    fleet.pool(0).set_stock(0);
    fleet.run(900);
    CHECK(fleet.run(900) > 0.95);
}

}  // namespace
}  // namespace dynaplan::unattended::serving_test
