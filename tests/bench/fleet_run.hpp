// A planner with a reporting fleet, and the time that its ticks take.
#pragma once

#include "bench/fleet.hpp"
#include "bench/row.hpp"

namespace dynaplan::bench {

struct FleetRun {
    explicit FleetRun(std::int64_t engines, const PlannerConfig& config = tick_config(Preset::dynaplan),
                      std::int64_t windows_before = 0)
        : fleet{engines}, planner{config}, draws{99} {
        std::vector<Traffic> before;
        for (std::int64_t i = 0; i < windows_before; ++i) before.push_back(traffic(draws));
        planner.warm(before);
        settle_in(planner, fleet);
    }
    ReportingFleet fleet;
    plan::Planner planner;
    Draws draws;
};

// The next due tick, with one report of every engine before it: only the steps of the tick are timed. A
// throughput tick has two, the one that asks for traffic and the one that brings it.
struct TimedTick {
    bool throughput = false;
    double seconds = 0.0;
};

TimedTick run_tick(FleetRun&);

// The mean time of the next `count` throughput ticks or load ticks.
Pass timed_ticks(FleetRun&, bool throughput, std::int64_t count);

}  // namespace dynaplan::bench
