#include "trial/trial.hpp"

#include <algorithm>
#include <utility>

#include "core/assert.hpp"
#include "plan/planner.hpp"
#include "trial/dispatched_fleet.hpp"

namespace dynaplan::trial {

namespace {

constexpr Seconds run_slice{120.0};  // between two calls of the watcher

Outcome completed(Outcome o, const sim::Fleet& fleet, ScoreCard card) {
    o.card = std::move(card);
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

ScaleTo decision_for(const sim::FleetConfig& fleet, PerRole<Replicas> targets) {
    ScaleTo scale;
    if (has_prefill(fleet.mode)) scale.prefill = targets.prefill;
    if (has_decode(fleet.mode)) scale.decode = targets.decode;
    for (const sim::Pool& pool : fleet.pools) scale.pools.push_back({pool.name, targets[pool.role]});
    return scale;
}

Outcome play(const Setup& setup, sim::Fleet& fleet, const Advance& advance) {
    const TimePoint start = setup.fleet.start;
    const TimePoint end = start + setup.length;
    Outcome o;
    Course part = o.course = {start, course_stretch, {}};
    Scorer scorer;
    std::vector<TickNote> unscored;
    for (TimePoint now = start; now < end;) {
        now = std::min(now + run_slice, end);
        const std::vector<TickNote> notes = advance(now);
        unscored.insert(unscored.end(), notes.begin(), notes.end());
        if (setup.detailed) o.notes.insert(o.notes.end(), notes.begin(), notes.end());
        if (setup.watcher && !setup.watcher((now - start) / setup.length)) return {};
        std::vector<Event> ignored;
        if (now == end) fleet.run_until(end, ignored);

        // The stretches whose requests are all finished.
        const std::size_t open = now < end ? part.index(fleet.settled_until()) : part.count_until(end);
        part.first += part.stretches.size();
        part.stretches.assign(std::max(open, part.first) - part.first, {});
        if (part.stretches.empty() && now < end) continue;
        complete(part, fleet);
        const auto past = [&](TimePoint at) { return at < end && part.index(at) < open; };
        add_finished(part, fleet, fleet.retire(past));
        scorer.add(fleet, part, unscored);
        std::erase_if(unscored, [&](const TickNote& note) { return past(note.at); });
        for (const Stretch& s : part.stretches) {
            if (setup.detailed || o.course.stretches.empty()) o.course.stretches.push_back(s);
        }
    }
    return completed(std::move(o), fleet, scorer.card(fleet, end));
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
    limits.pools = setup.planner.pools;
    DispatchedFleet dispatched{fleet, setup.batch, seed,
                               [&] { return planner.policy().lease_of(DispatchedFleet::name).value_or(0); }};
    ClosedLoop loop{planner, dispatched, limits};
    if (!setup.schedule.ranges.empty()) loop.feed({setup.fleet.start, setup.schedule});
    Outcome o = play(setup, fleet, [&](TimePoint now) {
        loop.run_until(now);
        if (!setup.detailed) loop.forget_decisions();
        return loop.take_notes();
    });
    o.card.breaches = loop.breaches();
    o.decisions = loop.decisions();
    o.violations = loop.violations();
    o.refusals = loop.refusals();
    o.timeouts = loop.timeouts();
    if (setup.batch) o.batch = dispatched.outcome();
    return o;
}

}  // namespace dynaplan::trial
