#include "plan/pipeline/recommend.hpp"

#include <utility>

namespace dynaplan::plan::pipeline {

namespace {

// Extra engines for the backlog that will exist when new replicas are ready. Queued requests cannot move, so
// only what every engine has counts: one hot engine buys nothing.
double drain_engines(const Demand& demand, const RoleTick& tick) {
    const double shortage = (demand.load - tick.ready_engines()) * tick.startup.count();
    const double backlog = tick.survey.backlog.least * static_cast<double>(tick.survey.engines) +
                           (demand.measured ? shortage : 0.0);
    return std::max(0.0, backlog) /
           std::max(tuning::drain_least_s, tuning::drain_startups * tick.startup.count());
}

}  // namespace

void RecommendStage::observe(const Demand& demand, const RoleTick& tick) {
    if (std::exchange(standing_, tick.standing) != tick.standing) ordered_for_.reset();
    if (!ordered_for_ && demand.measured) ordered_for_ = std::min(demand.forecast, tick.standing_engines());
    if (!steady_ || steady_->first != tick.ready || !demand.measured) steady_.emplace(tick.ready, tick.now);
    if (!tick.survey.breach) {
        breach_since_.reset();
        // A new replica starts empty, so the breach is over only once the load has had time to spread.
        if (!tick.restraint.load_growth_blocked && tick.ready >= tick.standing) {
            attempt_.reset();
            failures_ = 0.0;
        }
        return;
    }
    if (!breach_since_) {
        breach_since_ = tick.now;
        sudden_ = tick.survey.severe;
    }
    const bool steady = tick.now - steady_->second >= Seconds{tuning::assess_after_s};
    if (tick.restraint.closed == Reason::standby)
        return attempt_.reset();  // the leader's growth is not ours to judge
    if (steady && !tick.restraint.load_growth_blocked) assess_growth(demand, tick);
}

void RecommendStage::assess_growth(const Demand& demand, const RoleTick& tick) {
    const Attempt now{tick.ready, demand.served, tick.survey.ttft.least + tick.survey.pass.least};
    if (attempt_ && now.ready > attempt_->ready) {
        const bool helped =
            now.served > attempt_->served +
                             std::min(tick.ranks / 2.0, (tuning::helped_factor - 1.0) * attempt_->served) ||
            now.latency * tuning::helped_factor < attempt_->latency;
        failures_ = helped ? 0.0 : failures_ + 1.0;
        failed_at_ = tick.now;
    } else if (attempt_ && now.ready == attempt_->ready && growth_hold(tick)) {
        // The new replicas may get work later. This is tested at every tick, so noise must not pass.
        const double rise = std::max(tick.ranks / 2.0, (tuning::recovered_factor - 1.0) * attempt_->served);
        if (now.served <= attempt_->served + rise) return;
        failures_ = 0.0;
    }
    attempt_ = now;
}

std::optional<Hold> RecommendStage::growth_hold(const RoleTick& tick) const {
    const TimePoint retry = failed_at_ + Seconds{tuning::futile_hold_s};
    if (failures_ < tuning::futile_attempts || tick.now >= retry) return std::nullopt;
    return Hold{tick.role, Reason::growth_ineffective, failed_at_, retry};
}

Replicas RecommendStage::for_demand(const Demand& demand, const Capacity& capacity, const RoleTick& tick,
                                    bool joining) const {
    const double engines = capacity.engines_for(demand.forecast);
    const double tolerance =
        capacity.utilization ? 0.0 : tuning::growth_tolerance_share * (engines - demand.forecast);
    // The same demand is not ordered twice, and a fleet that copes with it gets no replica for headroom
    // alone.
    const bool coping = capacity.met && !capacity.utilization && demand.load < tick.ready_engines();
    const bool covered = (tick.ready < tick.standing || coping) && ordered_for_ &&
                         demand.forecast <= tuning::reorder_factor * *ordered_for_;
    const double order = capacity.engines_for(demand.lasting);
    if (covered || (joining ? order : engines) - tolerance <= tick.standing_engines())
        return std::min(tick.standing, tick.replicas_for(engines));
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
        result = {tick.standing, tick.survey.engines == 0 ? Reason::no_fpm_data : Reason::insufficient_data};
    if (demand.measured) result.replicas = for_demand(demand, capacity, tick, joining);

    // An order that blocks the next one has to be right, so it waits one interval for the size of a jump.
    const bool patient = tick.blocked.count() > 2.0 * tuning::step_s && !joining && !tick.survey.held_back;
    if (demand.jumping && patient) result.replicas = std::min(result.replicas, tick.standing);
    if (r.needed) {
        result.reason = result.replicas > tick.standing                          ? Reason::scale_up
                        : std::max(result.replicas, Replicas{1}) < tick.standing ? Reason::scale_down
                                                                                 : Reason::no_change;
    }

    const bool breach = breach_since_ && config.enable_load_scaling &&
                        (sudden_ || !demand.measured || (tick.survey.severe && !patient) ||
                         tick.now - *breach_since_ >= Seconds{tuning::breach_after_s});
    if (breach) raise(tick.standing, Reason::scaling_in_progress);
    if (breach && !tick.restraint.load_growth_blocked) {
        const bool overdue = tick.ready < tick.standing && !tick.restraint.closed;
        raise((overdue ? tick.standing : tick.ready) + Replicas{1}, Reason::latency_breach);
    }
    if (result.replicas > tick.standing && config.enable_load_scaling) {
        const double base = std::max(tick.ready_engines(), capacity.engines_for(demand.forecast));
        const double extra =
            std::min({drain_engines(demand, tick), tuning::drain_most_share * base, tick.ready_engines()});
        raise(tick.replicas_for(base + extra - tick.ranks / 2.0), Reason::backlog);
    }
    if (result.replicas > tick.standing && tick.survey.held_back) result.reason = Reason::unserved_demand;
    if (result.replicas > tick.standing) r.hold = growth_hold(tick);
    if (r.hold) result = {tick.standing, Reason::growth_ineffective};

    if (const auto& floor = demand.traffic.floor)
        r.from_traffic = raise(*floor, config.enable_load_scaling ? Reason::floor_applied : Reason::scale);
    const bool unheard = tick.restraint.ready_unknown && config.minimum(tick.role) > Replicas{0};
    if (tick.standing == Replicas{0} && demand.traffic.arrivals && !unheard)
        result = {std::max(result.replicas, Replicas{1}), Reason::scale_from_zero};
    r.ready_suffice = r.needed && !tick.survey.breach && result.replicas <= tick.ready;
    return r;
}

}  // namespace dynaplan::plan::pipeline
