#include "trial/trial.hpp"

#include <utility>

#include "core/assert.hpp"
#include "plan/planner.hpp"

namespace dynaplan::trial {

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
    Outcome o;
    o.course = course_of(fleet, end, course_stretch);
    o.card = score(fleet, o.course, notes, end);
    o.notes = std::move(notes);
    o.targets = fleet.book().targets();
    return o;
}

Outcome run(const Setup& setup, std::uint64_t seed) {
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
    ClosedLoop loop{planner, fleet, limits};
    if (!setup.schedule.ranges.empty()) loop.feed({setup.fleet.start, setup.schedule});
    const TimePoint end = setup.fleet.start + setup.length;
    loop.run_until(end);

    Outcome o = conclude(fleet, end, loop.notes());
    o.card.breaches = loop.breaches();
    o.decisions = loop.decisions();
    o.violations = loop.violations();
    o.refusals = loop.refusals();
    o.timeouts = loop.timeouts();
    return o;
}

}  // namespace dynaplan::trial
