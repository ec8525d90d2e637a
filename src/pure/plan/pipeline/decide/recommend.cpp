#include "plan/pipeline/decide/recommend.hpp"

#include <utility>

namespace dynaplan::plan::pipeline {

namespace {

// The largest of the ranges that are in progress or begin within `ahead`.
std::optional<ScheduleResult> largest_range(Seconds ahead, const Capacity& capacity, const RoleTick& tick) {
    const TimePoint now = tick.now + tick.schedule->clock_offset;
    std::optional<ScheduleResult> largest;
    for (const ScheduleRange& range : tick.schedule->ranges) {
        if (range.begin > now + ahead) break;
        double engines =
            static_cast<double>(range.minimum[tick.role].value_or(Replicas{0}).count()) * tick.ranks;
        // One replica is enough to measure what a request costs.
        if (range.rps > 0.0)
            engines = std::max({engines, tick.ranks, capacity.engines_for(*range.rps * tick.request_load)});
        const Replicas count = tick.replicas_for(engines);
        if (count <= (largest ? largest->replicas : Replicas{0})) continue;
        largest = ScheduleResult{range.name,      count,     std::max(Seconds{0.0}, range.begin - now),
                                 range.end - now, range.rps, range.rps > 0.0 && tick.request_load <= 0.0};
    }
    return largest;
}

// `ordering`: this tick makes an order anyway, which could block the next one until it is too late.
void find_scheduled(const Capacity& capacity, const RoleTick& tick, bool ordering, Recommendation& r) {
    // To a fleet that has not been counted yet, the scheduled count could be a scale-down.
    if (tick.schedule == nullptr || (tick.restraint.ready_unknown && !tick.expected)) return;
    r.schedule = largest_range(tick.lead, capacity, tick);
    if (ordering || (r.schedule && r.schedule->replicas > tick.counted_replicas))
        r.schedule = largest_range(tick.lead + tick.blocked, capacity, tick);
    if (r.schedule) r.scheduled = r.schedule->replicas;
    // Replicas are not released for less time than they take to start.
    auto next = largest_range(tick.lead + tick.startup, capacity, tick);
    if (!next || std::min(next->replicas, tick.counted_replicas) <= r.scheduled.value_or(Replicas{0})) return;
    r.scheduled = std::min(next->replicas, tick.counted_replicas);
    r.schedule = std::move(next);
}

}  // namespace

void RecommendStage::observe(const Demand& demand, const RoleTick& tick) {
    if (std::exchange(last_count_, tick.counted_replicas) != tick.counted_replicas) ordered_for_.reset();
    if (!ordered_for_ && demand.measured) ordered_for_ = std::min(demand.forecast, tick.counted_engines());
    if (!steady_ || steady_->first != tick.ready || !demand.measured) steady_.emplace(tick.ready, tick.now);
    // A new replica starts empty, so a breach is over only once the load has had time to spread.
    const bool settled = !tick.restraint.load_growth_blocked;
    const bool over = !tick.fleet.breach && settled && tick.ready >= tick.counted_replicas;
    if (over || demand.load > tuning::far_factor * failed_load_ ||
        demand.served > std::max(failed_served_ + tick.ranks / 2.0, tuning::clear_factor * failed_served_))
        failures_ = 0.0;
    // The leader's growth is not for a standby to judge.
    if (over || tick.restraint.closed == Reason::standby) attempt_.reset();
    if (!tick.fleet.breach) return breach_since_.reset();
    if (!breach_since_) {
        breach_since_ = tick.now;
        sudden_ = tick.fleet.severe;
    }
    if (!settled || tick.now - steady_->second < Seconds{tuning::min_readings * tuning::step_s}) return;

    const Attempt now{tick.ready, demand.served, tick.fleet.ttft.least + tick.fleet.pass.least};
    if (attempt_ && now.ready > attempt_->ready) {
        const bool helped = now.served > std::min(attempt_->served + tick.ranks / 2.0,
                                                  attempt_->served / tuning::near_share) ||
                            now.latency < tuning::near_share * attempt_->latency;
        failures_ = helped ? 0.0 : failures_ + 1.0;
        failed_at_ = tick.now;
        failed_load_ = demand.load;
        failed_served_ = demand.served;
    }
    attempt_ = now;
}

Replicas RecommendStage::for_demand(const Demand& demand, const Capacity& capacity, const RoleTick& tick,
                                    bool joining) const {
    const double engines = capacity.engines_for(demand.forecast);
    const double tolerance =
        capacity.utilization ? 0.0 : tuning::growth_tolerance_share * (engines - demand.forecast);
    // The same demand is not ordered twice, and a fleet that copes with it gets no replica for headroom
    // alone.
    const bool within_capacity =
        tick.gain <= 1.0 && !capacity.utilization && demand.load < tick.ready_engines();
    const bool covered = (tick.ready < tick.counted_replicas || within_capacity) &&
                         tuning::near_share * demand.forecast <= ordered_for_;
    const double order = capacity.engines_for(demand.load_until_next_order);
    if (covered || (joining ? order : engines) - tolerance <= tick.counted_engines())
        return std::min(tick.counted_replicas, tick.replicas_for(engines));
    return tick.replicas_for(order - tolerance);
}

Recommendation RecommendStage::run(const Demand& demand, const Capacity& capacity, const RoleTick& tick,
                                   const PlannerConfig& config, bool joining) const {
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
    const bool patient = tick.blocked.count() > 2.0 * tuning::step_s && !joining && !tick.fleet.held_back;
    if (demand.jumping && patient) result.replicas = std::min(result.replicas, tick.counted_replicas);
    if (r.needed) {
        result.reason = result.replicas > tick.counted_replicas                          ? Reason::scale_up
                        : std::max(result.replicas, Replicas{1}) < tick.counted_replicas ? Reason::scale_down
                                                                                         : Reason::no_change;
    }
    if (result.reason == Reason::no_change && (tick.fleet.hot || capacity.futile) &&
        tick.ready >= tick.counted_replicas)
        result.reason = Reason::growth_ineffective;

    const bool breach = breach_since_ && config.enable_load_scaling &&
                        (sudden_ || !demand.measured || (tick.fleet.severe && !patient) ||
                         tick.now - *breach_since_ >= Seconds{tuning::persist_s});
    if (breach) raise(tick.counted_replicas, Reason::scaling_in_progress);
    if (breach && !tick.restraint.load_growth_blocked) {
        const bool overdue = tick.ready < tick.counted_replicas && !tick.restraint.closed;
        raise((overdue ? tick.counted_replicas : tick.ready) + Replicas{1}, Reason::latency_breach);
    }
    // An order includes the engines that work off the backlog within one more start-up time. Queued requests
    // cannot move, so only what every engine has counts.
    const double backlog =
        tick.fleet.backlog.least * static_cast<double>(tick.fleet.engines) +
        (demand.measured ? (demand.load - tick.ready_engines()) * tick.startup.count() : 0.0);
    if (backlog > 0.0 && std::max(result.replicas, tick.counted_replicas) > tick.ready &&
        config.enable_load_scaling) {
        const double base = std::max(tick.ready_engines(), capacity.engines_for(demand.load));
        const double drain_s = std::max(tuning::far_factor * tuning::persist_s, tick.startup.count());
        const Replicas count = tick.replicas_for(
            base +
            std::min(1.0, tick.caution) * std::min({backlog / drain_s, base / 2.0, tick.ready_engines()}) -
            tick.ranks / 2.0);
        raise(result.replicas > tick.counted_replicas ? count : std::min(count, tick.counted_replicas),
              Reason::backlog);
    }
    if (result.replicas > tick.counted_replicas && tick.fleet.held_back)
        result.reason = Reason::unserved_demand;
    const TimePoint retry = failed_at_ + Seconds{tuning::error_window_s};
    if (result.replicas > tick.counted_replicas && failures_ > 1.0 && tick.now < retry) {
        r.hold = Hold{tick.role, Reason::growth_ineffective, failed_at_, retry};
        result = {tick.counted_replicas, Reason::growth_ineffective};
    }

    if (const auto& floor = demand.traffic.floor)
        r.from_traffic = raise(*floor, config.enable_load_scaling ? Reason::floor_applied : Reason::scale);
    find_scheduled(capacity, tick, joining, r);
    if (r.scheduled && raise(*r.scheduled, Reason::schedule_applied)) r.from_traffic = false;
    const bool unheard = tick.restraint.ready_unknown && config.minimum(tick.role) > Replicas{0};
    if (tick.counted_replicas == Replicas{0} && demand.traffic.arrivals && !unheard)
        result = {std::max(result.replicas, Replicas{1}), Reason::scale_from_zero};
    r.ready_suffice = r.needed && !tick.fleet.breach && result.replicas <= tick.ready;
    return r;
}

}  // namespace dynaplan::plan::pipeline
