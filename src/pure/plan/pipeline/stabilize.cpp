#include "plan/pipeline/stabilize.hpp"

#include <utility>

namespace dynaplan::plan::pipeline {

namespace {

constexpr Seconds minute{60.0};

// The count that is safe to scale down to now. Without evidence it is the current count.
Replicas enough_now(const Demand& demand, const Capacity& capacity, const RoleTick& tick,
                    const PlannerConfig& config) {
    const Replicas floor = demand.traffic.floor.value_or(Replicas{0});
    if (!demand.measured)
        return demand.traffic.idle || (demand.traffic.floor && demand.traffic.arrivals) ? floor
                                                                                        : tick.standing;
    // The default sensitivity leaves the usual gap to the scale-up threshold. 100 leaves none; less widens
    // it.
    const auto usual = static_cast<double>(PlannerConfig{}.load_scaling_down_sensitivity);
    const auto sensitivity =
        static_cast<double>(std::max<std::int64_t>(1, config.load_scaling_down_sensitivity));
    const double gap = std::max(tick.caution, tuning::keep_least_share) * tuning::keep_deviations *
                       demand.noise * std::min(1.0, (100.0 - sensitivity) / (100.0 - usual));
    const double load =
        std::max({demand.forecast, demand.load + gap, demand.returning}) * std::max(1.0, usual / sensitivity);
    return std::max(floor, tick.replicas_for(capacity.engines_for(load)));
}

}  // namespace

void StabilizeStage::track_changes(const Demand& demand, const RoleTick& tick) {
    const auto expired = [&](TimePoint at) { return tick.now - at > Seconds{tuning::reversal_memory_s}; };
    std::erase_if(reversals_, expired);
    std::erase_if(regrets_, expired);
    const std::optional<Replicas> before = std::exchange(standing_, tick.desired());
    if (!before || tick.restraint.ready_unknown) return enough_.add(tick.now, tick.standing);
    if (*before == tick.desired()) return;
    const bool grew = tick.desired() > *before;
    const std::optional<TimePoint> opposite = std::exchange(grew ? shrank_at_ : grew_at_, std::nullopt);
    // A scale-down that failed, or a replacement for a lost replica, says nothing about the load.
    const bool ordered = tick.ready < tick.standing || tick.restraint.load_growth_blocked;
    if (grew && !ordered) return;
    if (grew && tick.unavailable > Replicas{0}) return enough_.add(tick.now, tick.standing);
    (grew ? grew_at_ : shrank_at_) = tick.now;
    (grew ? enough_ : shrank_from_).add(tick.now, grew ? tick.standing : *before);
    if (!grew) shrank_at_load_ = demand.mean;
    const bool constant = std::abs(demand.mean - shrank_at_load_) < tuning::same_load_share * demand.mean &&
                          demand.load < demand.mean + tuning::level_deviations * demand.noise &&
                          demand.basis == DemandBasis::measured;
    if (grew && opposite && constant) too_few_ = {*before, std::min(demand.mean, shrank_at_load_), tick.now};
    if (!opposite || tick.now - *opposite > Seconds{tuning::reversal_s}) return;
    reversals_.push_back(tick.now);
    if (grew) regrets_.push_back(tick.now);
}

Seconds scale_down_window(const PlannerConfig& config, Seconds startup, std::size_t regrets) {
    if (config.scale_down_window > Seconds{0.0}) return config.scale_down_window;
    const double base = std::max(tuning::window_least_s, tuning::window_startups * startup.count());
    return Seconds{std::min(tuning::window_most_s,
                            base * std::pow(tuning::regret_factor, static_cast<double>(regrets)))};
}

Seconds StabilizeStage::window(const RoleTick& tick, const PlannerConfig& config) const {
    return scale_down_window(config, tick.startup, regrets_.size());
}

StageResult StabilizeStage::run(StageResult in, const Demand& demand, const Capacity& capacity,
                                const RoleTick& tick, const PlannerConfig& config) {
    track_changes(demand, tick);
    const Replicas enough = enough_now(demand, capacity, tick, config);
    enough_.add(tick.now, std::min(enough, std::max(tick.standing, in.replicas)));
    enough_.forget_before(tick.now - std::max(Seconds{tuning::window_most_s}, config.scale_down_window));
    shrank_from_.forget_before(tick.now - minute);
    if (in.replicas >= tick.standing) return in;
    if (config.load_scaling_down_sensitivity == 0) return {tick.standing, Reason::scale_down_disabled};
    if (demand.traffic.idle) return {in.replicas, Reason::scale};  // policy.idle_windows was the wait
    if (tick.standing == Replicas{1}) return {tick.standing, Reason::no_change};

    StageResult out = in;
    const auto keep = [&](Replicas count, Reason reason) {
        count = std::min(count, tick.standing);
        if (count > out.replicas) out = {count, reason};
    };
    keep(Replicas{1}, in.reason);
    keep(enough, Reason::scale_down_refused_consolidation);
    if (tick.mostly_missed && !capacity.unreachable)
        keep(tick.standing, Reason::scale_down_refused_consolidation);
    // Engines that still work off a backlog cannot take over the load of others.
    const auto backlogged = static_cast<double>(tick.survey.backlogged);
    if (backlogged > 0.0)
        keep(enough + tick.replicas_for(backlogged), Reason::scale_down_refused_consolidation);
    keep(enough_.largest(tick.now - window(tick, config)).value_or(enough), Reason::scale_down_stabilizing);

    if (config.scale_down_window == Seconds{0.0}) {
        if (!demand.measured) {  // readings come minutes apart, and one is not enough
            keep(enough_.largest(tick.now - tuning::window_readings * config.throughput_adjustment_interval)
                     .value_or(enough),
                 Reason::scale_down_stabilizing);
        }
        if (tick.now - too_few_.at < Seconds{tuning::too_few_s} &&
            demand.mean > (1.0 - tuning::same_load_share) * too_few_.load)
            keep(too_few_.count + Replicas{1}, Reason::scale_down_refused_consolidation);
        // A scale-down may have to be reversed, and is itself a reversal if the role has just grown.
        const bool undoes = grew_at_ && tick.now - *grew_at_ <= Seconds{tuning::reversal_s};
        const double allowed = tuning::reversals_most / (config.mode == Mode::disagg ? 2.0 : 1.0);
        const bool affordable = static_cast<double>(reversals_.size()) + (undoes ? 2.0 : 1.0) <= allowed;
        const auto surplus = static_cast<double>((tick.standing - out.replicas).count());
        const bool clear = surplus > 1.0 && surplus >= tuning::clear_surplus_share *
                                                           static_cast<double>(tick.standing.count());
        if (undoes && !(affordable && clear)) keep(tick.standing, Reason::scale_down_stabilizing);
        if (!affordable)
            keep(enough_.largest(tick.now - 2.0 * Seconds{tuning::reversal_s}).value_or(enough),
                 Reason::scale_down_stabilizing);
    }

    const Replicas from =
        std::max(tick.standing, shrank_from_.largest(tick.now - minute).value_or(tick.standing));
    const auto removable =
        static_cast<std::int64_t>(static_cast<double>(from.count()) * config.scale_down_rate / 100.0);
    if (tick.ready >= tick.standing)
        keep(from - Replicas{std::max<std::int64_t>(1, removable)}, Reason::step_capped);
    return out;
}

}  // namespace dynaplan::plan::pipeline
