#include "trial/trial.hpp"

#include <utility>

#include "core/assert.hpp"
#include "plan/planner.hpp"

namespace dynaplan::trial {

namespace {

constexpr Seconds run_slice{120.0};  // between two calls of the watcher

Outcome outcome_of(const sim::Fleet& fleet, Course course, TimePoint end, std::vector<TickNote> notes) {
    Outcome o;
    o.course = std::move(course);
    o.card = score(fleet, o.course, notes, end);
    o.notes = std::move(notes);
    o.targets = fleet.book().targets();
    o.pools = fleet.pool_uses();
    return o;
}

}  // namespace

void match(Setup& s) {
    s.fleet.mode = s.planner.mode;
    s.fleet.ttft = s.planner.ttft;
    s.fleet.itl = s.planner.itl;
    const PerRole<std::optional<std::int64_t>*> gpus{&s.planner.prefill_engine_num_gpu,
                                                     &s.planner.decode_engine_num_gpu};
    for (const Role role : all_roles) {
        sim::EngineConfig& engine = s.fleet.role[role].engine;
        if (*gpus[role]) {
            engine.num_gpu = **gpus[role];
        } else {
            *gpus[role] = engine.num_gpu;
        }
    }
}

void deploy_as_dynamo(sim::FleetConfig& fleet) {
    fleet.acknowledge.when = sim::Acknowledge::When::when_ready;
    fleet.reports_when_draining = false;
}

sim::FleetConfig unobserved(sim::FleetConfig fleet) {
    fleet.reports = false;
    fleet.frontend_metrics = false;
    fleet.inventory_interval = Seconds{0.0};
    return fleet;
}

Outcome conclude(sim::Fleet& fleet, TimePoint end, std::vector<TickNote> notes) {
    std::vector<Event> ignored;
    fleet.run_until(end, ignored);
    return outcome_of(fleet, course_of(fleet, end, course_stretch), end, std::move(notes));
}

Outcome run(const Setup& setup, std::uint64_t seed, const Watcher& watcher) {
    plan::Planner planner{setup.planner};
    planner.warm(setup.knowledge.windows);
    const auto used = planner.use_profile(setup.knowledge.prefill, setup.knowledge.decode);
    DYNAPLAN_ASSERT(used.has_value());
    sim::Fleet fleet{setup.fleet, seed};
    LoopLimits limits;
    for (const Role role : all_roles) limits.minimum[role] = setup.planner.minimum(role);
    for (const Role role : all_roles) limits.maximum[role] = setup.planner.maximum(role);
    if (setup.planner.max_gpu_budget >= 0) limits.budget = Gpus{setup.planner.max_gpu_budget};
    // The reference's rules give one reason for the whole decision.
    limits.explained = setup.planner.preset != Preset::dynamo;
    limits.pools = setup.planner.pools;
    ClosedLoop loop{planner, fleet, limits};
    if (!setup.schedule.ranges.empty()) loop.feed({setup.fleet.start, setup.schedule});
    const TimePoint end = setup.fleet.start + setup.length;
    Course course = empty_course(fleet, end, course_stretch);
    // Retiring the stretches whose requests are all finished saves most of a long run's memory.
    std::size_t settled = 0;
    for (TimePoint now = setup.fleet.start + run_slice; now < end; now += run_slice) {
        loop.run_until(now);
        const std::size_t open = course.index(fleet.settled_until());
        if (std::exchange(settled, open) < open)
            add_finished(course, fleet, fleet.retire([&](TimePoint at) { return course.index(at) < open; }));
        if (watcher && !watcher((now - setup.fleet.start) / setup.length)) return {};
    }
    loop.run_until(end);
    std::vector<Event> ignored;
    fleet.run_until(end, ignored);
    add_finished(course, fleet, fleet.retire([&](TimePoint at) { return at < end; }));
    complete(course, fleet);

    Outcome o = outcome_of(fleet, std::move(course), end, loop.notes());
    o.card.breaches = loop.breaches();
    o.decisions = loop.decisions();
    o.violations = loop.violations();
    o.refusals = loop.refusals();
    o.timeouts = loop.timeouts();
    return o;
}

}  // namespace dynaplan::trial
