#include "bench/fleet_run.hpp"

#include "core/assert.hpp"

namespace dynaplan::bench {

TimedTick run_tick(FleetRun& run) {
    const TimePoint due = run.planner.next_wake();
    std::vector<Event> events;
    run.fleet.report(due - Seconds{0.5}, events);
    for (const Event& e : events) static_cast<void>(run.planner.step(e));
    TimedTick tick;
    Effects effects;
    const TimePoint at = run.planner.next_wake();
    tick.seconds += seconds_taken([&] { effects = run.planner.step({at, TickDue{}}); });
    bool wanted = false;
    for (const Effect& e : effects) wanted = wanted || std::holds_alternative<TrafficWanted>(e.body);
    if (wanted) {
        tick.throughput = true;
        const Traffic seen = traffic(run.draws);
        const Event arrived{at, TrafficObserved{Seconds{60.0}, Reading<Traffic>::known(seen)}};
        tick.seconds += seconds_taken([&] { effects = run.planner.step(arrived); });
    }
    bool ran = false;
    for (const Effect& e : effects) ran = ran || std::holds_alternative<DiagnosticsReport>(e.body);
    DYNAPLAN_ASSERT(ran);
    answer(run.planner, effects, at, run.draws);
    return tick;
}

Pass timed_ticks(FleetRun& run, bool throughput, std::int64_t count) {
    double seconds = 0.0;
    for (std::int64_t done = 0; done < count;) {
        const TimedTick tick = run_tick(run);
        if (tick.throughput != throughput) continue;
        seconds += tick.seconds;
        ++done;
    }
    return {seconds / static_cast<double>(count), std::nullopt};
}

}  // namespace dynaplan::bench
