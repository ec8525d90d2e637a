#include "plan/pipeline/decide/recommend.hpp"

namespace dynaplan::plan::pipeline {

namespace {

constexpr double mild_breach_s = 20.0;        // queues and batches absorb anything shorter
constexpr double min_backlog_drain_s = 30.0;  // a faster drain orders replicas that come too late for it
constexpr double max_backlog_share = 0.5;     // of the need; the backlog is gone before more could help

// An order includes the engines that work off the backlog within two start-up times, less the time for which
// it blocks the next order. Queued requests cannot move, so only what every engine has counts.
Replicas with_backlog(const Demand& demand, const Capacity& capacity, const RoleTick& tick) {
    const double backlog =
        tick.fleet.backlog.least * static_cast<double>(tick.fleet.engines) +
        (demand.measured ? (demand.load - tick.ready_engines()) * tick.startup.count() : 0.0);
    if (backlog <= 0.0 || !tick.rules.has(Rule::backlog_replicas)) return Replicas{0};
    const double base = std::max(tick.ready_engines(), capacity.engines_for(demand.load));
    const double drain_s = std::max(min_backlog_drain_s, (2.0 * tick.startup - tick.blocked).count());
    const double extra = std::min({backlog / drain_s, max_backlog_share * base, tick.ready_engines()});
    return tick.replicas_for(base + extra - tick.ranks / 2.0);
}

// An order covers the time until the next one can be ready.
Replicas for_demand(const Demand& demand, const Capacity& capacity, const RoleTick& tick, bool joining) {
    const Replicas needed = tick.replicas_for(capacity.engines_for(demand.forecast));
    const Replicas order = tick.replicas_for(capacity.engines_for(demand.load_until_next_order));
    return (joining ? order : needed) > tick.counted_replicas ? order : needed;
}

}  // namespace

bool RecommendStage::observe(const Demand& demand, const RoleTick& tick) {
    if (!tick.fleet.breach) {
        breach_since_.reset();
        return false;
    }
    const bool begins = !breach_since_;
    if (begins) breach_since_ = tick.now;
    // A breach that has counted does so until it ends, or a milder moment would cancel its own order.
    sudden_ = (sudden_ && !begins) || (tick.fleet.severe && (begins || !tick.blocks_next_order()));
    return sudden_ || !demand.measured || tick.now - *breach_since_ >= Seconds{mild_breach_s};
}

Recommendation RecommendStage::run(const Demand& demand, const Capacity& capacity, const Growth& growth,
                                   const RoleTick& tick, const PlannerConfig& config, bool joining) const {
    Recommendation r;
    StageResult& result = r.result;
    const auto raise = [&](Replicas count, Reason reason) {
        if (count <= result.replicas) return false;
        result = {count, reason};
        return true;
    };
    if (demand.measured) r.needed = tick.replicas_for(capacity.engines_for(demand.forecast));
    if (demand.traffic.idle) r.needed = std::max(r.needed, std::optional{Replicas{0}});
    r.needed = std::max(r.needed, demand.traffic.floor);
    if (!r.needed)
        result = {tick.counted_replicas,
                  tick.fleet.engines == 0 ? Reason::no_fpm_data : Reason::insufficient_data};
    if (demand.measured) result.replicas = for_demand(demand, capacity, tick, joining);

    // An order that blocks the next one has to be right, so it waits one interval for the size of a jump.
    if (tick.rules.has(Rule::jump_wait) && demand.jumping && tick.blocks_next_order() && !joining &&
        !growth.symptom)
        result.replicas = std::min(result.replicas, tick.counted_replicas);
    if (r.needed) {
        result.reason = result.replicas > tick.counted_replicas                          ? Reason::scale_up
                        : std::max(result.replicas, Replicas{1}) < tick.counted_replicas ? Reason::scale_down
                                                                                         : Reason::no_change;
    }
    if (result.reason == Reason::no_change && (tick.fleet.hot || !growth.baselines.empty()) &&
        tick.ready >= tick.counted_replicas && !growth.symptom)
        result.reason = Reason::growth_ineffective;

    if (tick.breach && config.enable_load_scaling) {
        raise(tick.counted_replicas, Reason::scaling_in_progress);
        // A load that fills the ready replicas needs one more, whatever was ordered for it and has not come.
        const bool overdue = tick.ready < tick.counted_replicas && !tick.restraint.closed;
        if (tick.overloaded && !tick.restraint.load_growth_blocked)
            raise((overdue ? tick.counted_replicas : tick.ready) + Replicas{1}, Reason::latency_breach);
    }
    const Replicas ordered = std::max(result.replicas, growth.at_least);
    if (std::max(ordered, tick.counted_replicas) > tick.ready && config.enable_load_scaling) {
        const Replicas count = with_backlog(demand, capacity, tick);
        raise(ordered > tick.counted_replicas ? count : std::min(count, tick.counted_replicas),
              Reason::backlog);
    }
    // Stuck engines may only have lost their clients, until a deadline or a request says otherwise.
    if (tick.stuck > Replicas{0} && (!tick.fleet.stalled_since || demand.traffic.arrivals))
        raise(Replicas{1}, Reason::engines_stuck);
    if (const auto& floor = demand.traffic.floor)
        r.from_traffic = raise(*floor, config.enable_load_scaling ? Reason::floor_applied : Reason::scale);
    if (demand.last_need && raise(*demand.last_need, Reason::last_load_applied)) r.from_traffic = false;
    r.scheduled = find_scheduled(capacity, tick, joining);
    if (r.scheduled.replicas && raise(*r.scheduled.replicas, Reason::schedule_applied))
        r.from_traffic = false;
    if (growth.symptom) r.on_trial = std::max(Replicas{0}, growth.at_least - result.replicas);
    const Replicas before_trial = result.replicas;
    if (growth.at_least > tick.counted_replicas && growth.symptom) {
        raise(growth.at_least, order_reason(*growth.symptom));
        if (result.reason == Reason::scale_up) result.reason = order_reason(*growth.symptom);
    } else if (growth.symptom) {
        raise(growth.at_least,
              tick.ready < growth.at_least ? Reason::scaling_in_progress : Reason::no_change);
    } else {
        raise(growth.at_least, Reason::scale_down_refused_consolidation);
    }
    if (result.replicas > before_trial) r.from_traffic = false;
    const bool unheard = tick.restraint.ready_unknown && config.minimum(tick.role) > Replicas{0};
    if (tick.counted_replicas + tick.disrupted == Replicas{0} && demand.traffic.arrivals && !unheard)
        result = {std::max(result.replicas, Replicas{1}), Reason::scale_from_zero};
    r.ready_suffice = r.needed && !tick.fleet.breach && result.replicas <= tick.ready - tick.disrupted;
    return r;
}

}  // namespace dynaplan::plan::pipeline
