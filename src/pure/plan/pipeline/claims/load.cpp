#include "plan/pipeline/claims/load.hpp"

namespace dynaplan::plan::pipeline {

namespace {

constexpr double max_backlog_share = 0.5;  // of the need; the backlog is gone before more could help

// An order includes the engines that work off the backlog within two start-up times, less the time for which
// it blocks the next order. Queued requests cannot move, so only what every engine has counts.
Replicas with_backlog(const Demand& demand, const Capacity& capacity, const RoleTick& tick) {
    const double backlog =
        tick.fleet.backlog.least * static_cast<double>(tick.fleet.engines) +
        (demand.measured ? (demand.load - tick.ready_engines()) * tick.startup.count() : 0.0);
    if (backlog <= 0.0 || !tick.rules.has(Rule::backlog_replicas)) return Replicas{0};
    const double base = std::max(tick.ready_engines(), capacity.engines_for(demand.load));
    const double drain_s = std::max(min_drain_s, (2.0 * tick.startup - tick.blocked).count());
    const double extra = std::min({backlog / drain_s, max_backlog_share * base, tick.ready_engines()});
    return tick.replicas_for(base + extra - tick.ranks / 2.0);
}

// Requests are in time, and the replicas may be enough: the first requests tell little about the load, and
// small batches little about the capacity.
bool is_only_a_guess(const Facts& facts) {
    const RoleTick& tick = facts.tick;
    const Demand& demand = facts.demand;
    const Capacity& capacity = facts.capacity;
    if (tick.fleet.breach || demand.overloaded || facts.growth.symptom || capacity.utilization) return false;
    if (demand.filling) return demand.forecast < full_share * tick.ready_engines();
    return capacity.usable_share >= 1.0 && capacity.is_unsure() &&
           tick.replicas_for(capacity.engines_for(demand.forecast / capacity.most)) <= tick.ready;
}

// An order covers the time until the next one can be ready.
Replicas for_forecast(const Facts& facts, const Outlook& outlook) {
    const RoleTick& tick = facts.tick;
    const Replicas needed = tick.replicas_for(facts.capacity.engines_for(facts.demand.forecast));
    if (is_only_a_guess(facts)) return std::min(needed, std::max(tick.counted_replicas, Replicas{1}));
    const Replicas order = tick.replicas_for(facts.capacity.engines_for(outlook.load));
    return (outlook.ordering ? order : needed) > tick.counted_replicas ? order : needed;
}

Replicas for_demand(const Facts& facts, const Outlook& outlook) {
    if (!facts.demand.measured) return facts.needed ? Replicas{0} : facts.kept_unmeasured();
    return std::max(for_forecast(facts, outlook), facts.tuned_minimum());
}

Reason reason_for(Replicas count, const Facts& facts) {
    const RoleTick& tick = facts.tick;
    const Growth& growth = facts.growth;
    if (!facts.needed) return tick.fleet.engines == 0 ? Reason::no_fpm_data : Reason::insufficient_data;
    if (count > tick.counted_replicas)
        return growth.symptom && growth.at_least > tick.counted_replicas ? order_reason(*growth.symptom)
                                                                         : Reason::scale_up;
    if (std::max(count, Replicas{1}) < tick.counted_replicas) return Reason::scale_down;
    const bool stays_short = (tick.fleet.hot || !growth.baselines.empty()) &&
                             tick.ready >= tick.counted_replicas && !growth.symptom;
    return stays_short ? Reason::growth_ineffective : Reason::no_change;
}

}  // namespace

ReplicaClaim load_claim(const Facts& facts, const Outlook& outlook, const PlannerConfig& config) {
    const RoleTick& tick = facts.tick;
    const Replicas for_load = for_demand(facts, outlook);
    ReplicaClaim claim{for_load, reason_for(for_load, facts)};
    if (!config.enable_load_scaling) return claim;
    const auto raise = [&](Replicas count, Reason reason) {
        if (count > claim.replicas) claim = {count, reason};
    };
    // What a scale-down could not remove is replaced when it is lost.
    if (const Replicas kept = std::min(tick.desired(), facts.at_least_capacity());
        kept > tick.counted_replicas)
        raise(kept, Reason::capacity_unsure);
    if (facts.breach) {
        raise(tick.counted_replicas, Reason::scaling_in_progress);
        // A load that fills the ready replicas needs one more, whatever was ordered for it and has not come.
        const bool overdue = tick.ready < tick.counted_replicas && !tick.restraint.closed;
        if (facts.demand.overloaded && !tick.restraint.load_growth_blocked)
            raise((overdue ? tick.counted_replicas : tick.ready) + Replicas{1}, Reason::latency_breach);
    }
    const Replicas ordered = std::max(claim.replicas, facts.growth.at_least);
    if (std::max(ordered, tick.counted_replicas) > tick.ready) {
        const Replicas count = with_backlog(facts.demand, facts.capacity, tick);
        raise(ordered > tick.counted_replicas ? count : std::min(count, tick.counted_replicas),
              Reason::backlog);
    }
    return claim;
}

}  // namespace dynaplan::plan::pipeline
