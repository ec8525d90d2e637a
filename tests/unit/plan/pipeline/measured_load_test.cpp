// The load that the planner states while the requests stay the same, and something else changes.
#include <algorithm>
#include <cmath>

#include <doctest/doctest.h>

#include "pooled_fleet.hpp"

namespace dynaplan::plan::testing {
namespace {

double lowest_load(PooledFleet& fleet, int seconds) {
    double lowest = HUGE_VAL;
    for (int t = 0; t < seconds; t += PooledFleet::step_s) {
        fleet.run(PooledFleet::step_s);
        lowest = std::min(lowest, fleet.stages().demand.load.value_or(HUGE_VAL));
    }
    REQUIRE(lowest < HUGE_VAL);
    return lowest;
}

TEST_CASE("measured load: engines that become faster are not taken for idle") {
    for (const double slowdown : {0.7, 0.5, 0.3}) {
        CAPTURE(slowdown);
        PooledFleet fleet{{TestPool{{}, 1.0, 10}}};
        fleet.load = 8.0;
        fleet.run(1800);
        fleet.pools[0].slowdown = slowdown;
        const double load = fleet.load * PooledFleet::replica_rps(1.0) / PooledFleet::replica_rps(slowdown);
        fleet.run(2 * PooledFleet::step_s);  // this fleet's batches shrink at once, without doing their work
        CHECK(lowest_load(fleet, 900) >= 0.9 * load);
    }
}

TEST_CASE("measured load: the time from a restart to the first report is not taken for idle") {
    PooledFleet fleet{{TestPool{{}, 1.0, 10}}};
    fleet.load = 8.0;
    fleet.run(600);
    fleet.planner.resume(at_seconds(fleet.t + 1));
    fleet.heard = false;
    fleet.run(PooledFleet::step_s);
    fleet.heard = true;
    CHECK(lowest_load(fleet, 60) >= 0.9 * fleet.load);
}

}  // namespace
}  // namespace dynaplan::plan::testing
