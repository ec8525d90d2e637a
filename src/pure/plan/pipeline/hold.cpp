#include "plan/pipeline/hold.hpp"

namespace dynaplan::plan::pipeline {

namespace {

// Missing data that forbids a scale-down.
std::optional<Hold> missing_data(const Demand& demand, const RoleTick& tick, const PlannerConfig& config) {
    if (const auto& since = tick.survey.stalled_since)
        return Hold{tick.role, Reason::engines_stuck, *since,
                    *since + config.policy.engine_stuck + Seconds{tuning::stuck_hold_s}};
    if (demand.unheard_since && !demand.traffic.idle && !tick.restraint.shrink_blocked)
        return Hold{tick.role, Reason::engines_missing, *demand.unheard_since, std::nullopt};
    if (const auto& since = demand.traffic.unreadable_since) {
        // If the source stays away, FPMs alone decide.
        const TimePoint deadline =
            *since + static_cast<double>(config.policy.idle_windows) * config.throughput_adjustment_interval;
        if (!demand.measured) return Hold{tick.role, Reason::traffic_unknown, *since, std::nullopt};
        if (tick.now < deadline) return Hold{tick.role, Reason::traffic_unknown, *since, deadline};
    }
    return std::nullopt;
}

}  // namespace

Held hold(StageResult in, const Demand& demand, const RoleTick& tick, const PlannerConfig& config,
          std::vector<Hold>& holds) {
    const Restraint& restraint = tick.restraint;
    std::optional<Reason> blind = restraint.shrink_blocked;
    if (const std::optional<Hold> missing = missing_data(demand, tick, config)) {
        holds.push_back(*missing);
        blind = missing->reason;
        if (in.replicas == tick.standing && missing->reason == Reason::engines_stuck)
            in.reason = missing->reason;
    }
    if (config.mode == Mode::agg && tick.survey.ttft.count <= 0.0 && demand.measured &&
        demand.basis != DemandBasis::idle)
        blind = Reason::insufficient_data;  // the cost of prefill is unknown

    if (restraint.closed) {
        const Held held{{tick.standing, *restraint.closed}, restraint.frozen};
        if (restraint.closed == Reason::paused || restraint.closed == Reason::standby) return held;
        // Replicas that have not started may be taken back, and so may a scale to zero.
        const Replicas least = std::max({in.replicas, tick.ready, config.minimum(tick.role)});
        if (least < tick.standing && !blind) return {{least, in.reason}, false, true};
        if (restraint.frozen && tick.standing == Replicas{0} && in.replicas > tick.standing)
            return {in, false, true};
        if (restraint.frozen || in.replicas <= tick.standing) return held;
    }
    if (blind && in.replicas < tick.standing) return {{tick.standing, *blind}};
    // While engines are still being discovered, a scale-up must not end below the fleet that is known to
    // exist.
    if (restraint.growth_at_least && in.replicas > tick.standing)
        in.replicas = std::max(in.replicas, *restraint.growth_at_least + (in.replicas - tick.standing));
    return {in};
}

}  // namespace dynaplan::plan::pipeline
