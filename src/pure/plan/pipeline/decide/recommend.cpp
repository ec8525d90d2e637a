#include "plan/pipeline/decide/recommend.hpp"

#include <utility>

namespace dynaplan::plan::pipeline {

namespace {

constexpr double growth_tolerance_share = 0.3;  // of the headroom may be used up before a scale-up
constexpr double same_demand_share = 0.95;    // a forecast this close to the last order's is the same demand
constexpr double mild_breach_s = 20.0;        // queues and batches absorb anything shorter
constexpr double min_backlog_drain_s = 30.0;  // a faster drain orders replicas that come too late for it
constexpr double judge_after_s = 15.0;        // of measurements with the new replicas
constexpr double no_gain_share = 0.95;        // a smaller change of throughput or latency is noise
constexpr double retry_after_s = 1800.0;      // growth that did not help is held this long,
constexpr double retry_load_factor = 1.5;     // unless the load rises this much,
constexpr double retry_served_factor = 1.15;  // or the served part of it

}  // namespace

void RecommendStage::observe(const Demand& demand, const RoleTick& tick) {
    if (std::exchange(last_count_, tick.counted_replicas) != tick.counted_replicas) ordered_for_.reset();
    if (!ordered_for_ && demand.measured) ordered_for_ = std::min(demand.forecast, tick.counted_engines());
    if (!steady_ || steady_->first != tick.ready || !demand.measured) steady_.emplace(tick.ready, tick.now);
    // A new replica starts empty, so a breach is over only once the load has had time to spread.
    const bool settled = !tick.restraint.load_growth_blocked;
    const bool over = !tick.fleet.breach && settled && tick.ready >= tick.counted_replicas;
    if (over || demand.load > retry_load_factor * failed_load_ ||
        demand.served > std::max(failed_served_ + tick.ranks / 2.0, retry_served_factor * failed_served_))
        failures_ = 0.0;
    // The leader's growth is not for a standby to judge.
    if (over || tick.restraint.closed == Reason::standby) attempt_.reset();
    if (!tick.fleet.breach) return breach_since_.reset();
    if (!breach_since_) {
        breach_since_ = tick.now;
        sudden_ = tick.fleet.severe;
    }
    if (!settled || tick.now - steady_->second < Seconds{judge_after_s}) return;

    const Attempt now{tick.ready, demand.served, tick.fleet.ttft.least + tick.fleet.pass.least};
    if (attempt_ && now.ready > attempt_->ready) {
        const bool helped =
            now.served > std::min(attempt_->served + tick.ranks / 2.0, attempt_->served / no_gain_share) ||
            now.latency < no_gain_share * attempt_->latency;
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
        capacity.utilization ? 0.0 : growth_tolerance_share * (engines - demand.forecast);
    // The same demand is not ordered twice, and a fleet that copes with it gets no replica for headroom
    // alone.
    const bool within_capacity =
        tick.gain <= 1.0 && !capacity.utilization && demand.load < tick.ready_engines();
    const bool covered = (tick.ready < tick.counted_replicas || within_capacity) &&
                         same_demand_share * demand.forecast <= ordered_for_;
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
    const bool patient = tick.blocked.count() > 2.0 * max_step_s && !joining && !tick.fleet.held_back;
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
                         tick.now - *breach_since_ >= Seconds{mild_breach_s});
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
        const double drain_s = std::max(min_backlog_drain_s, tick.startup.count());
        const Replicas count = tick.replicas_for(
            base +
            std::min(1.0, tick.caution) * std::min({backlog / drain_s, base / 2.0, tick.ready_engines()}) -
            tick.ranks / 2.0);
        raise(result.replicas > tick.counted_replicas ? count : std::min(count, tick.counted_replicas),
              Reason::backlog);
    }
    if (result.replicas > tick.counted_replicas && tick.fleet.held_back)
        result.reason = Reason::unserved_demand;
    const TimePoint retry = failed_at_ + Seconds{retry_after_s};
    if (result.replicas > tick.counted_replicas && failures_ > 1.0 && tick.now < retry) {
        r.hold = Hold{tick.role, Reason::growth_ineffective, failed_at_, retry};
        result = {tick.counted_replicas, Reason::growth_ineffective};
    }

    if (const auto& floor = demand.traffic.floor)
        r.from_traffic = raise(*floor, config.enable_load_scaling ? Reason::floor_applied : Reason::scale);
    r.scheduled = find_scheduled(capacity, tick, joining);
    if (r.scheduled.replicas && raise(*r.scheduled.replicas, Reason::schedule_applied))
        r.from_traffic = false;
    const bool unheard = tick.restraint.ready_unknown && config.minimum(tick.role) > Replicas{0};
    if (tick.counted_replicas == Replicas{0} && demand.traffic.arrivals && !unheard)
        result = {std::max(result.replicas, Replicas{1}), Reason::scale_from_zero};
    r.ready_suffice = r.needed && !tick.fleet.breach && result.replicas <= tick.ready;
    return r;
}

}  // namespace dynaplan::plan::pipeline
