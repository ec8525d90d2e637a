#include "plan/pipeline/limits/hold.hpp"

namespace dynaplan::plan::pipeline {

namespace {

// Missing data that forbids a scale-down.
std::optional<Hold> missing_data(const Demand& demand, const RoleTick& tick, const PlannerConfig& config) {
    if (const auto& since = tick.fleet.stalled_since)
        return Hold{tick.role, Reason::engines_stuck, *since,
                    *since + config.policy.engine_stuck + Seconds{Meter::stuck_queue_s}};
    // Only a traffic source can tell that such engines are idle.
    if (tick.fleet.sparse > 0 && (demand.measured || !demand.traffic.idle))
        return Hold{tick.role, Reason::engines_missing, demand.unheard_since.value_or(tick.now),
                    std::nullopt};
    if (demand.unheard_since && !demand.traffic.idle && !tick.restraint.shrink_blocked)
        return Hold{tick.role, Reason::engines_missing, *demand.unheard_since, std::nullopt};
    if (const auto& since = demand.traffic.unreadable_since) {
        // If the source stays away, FPMs alone decide.
        const TimePoint deadline = *since + idle_time(config);
        if (!demand.measured) return Hold{tick.role, Reason::traffic_unknown, *since, std::nullopt};
        if (tick.now < deadline) return Hold{tick.role, Reason::traffic_unknown, *since, deadline};
    }
    if (const auto& since = tick.gateway_silent_since)
        return Hold{tick.role, Reason::traffic_unknown, *since, *since + idle_time(config)};
    return std::nullopt;
}

bool is_late(const RoleTick& tick) {
    return tick.now - tick.restraint.since.value_or(tick.now) >= Seconds{longest_own_wait_s};
}

// The open decision lacks only its answer.
bool is_carried_out(const RoleTick& tick) {
    return tick.restraint.closed == Reason::decision_pending && is_late(tick) && tick.desired() == tick.ready;
}

// Whether `count` may replace the open decision. A scheduler may be down, may have lost its answer, or may
// answer only when the new replicas are ready.
bool replaces_open_decision(Replicas count, const RoleTick& tick) {
    if (tick.restraint.closed != Reason::decision_pending) return false;
    const Replicas desired = tick.desired();
    if (count > desired) return is_late(tick) || desired <= tick.ready;
    return count < desired && is_carried_out(tick);
}

Held held_count(StageResult in, bool ready_suffice, std::optional<Replicas> without_spare,
                const std::optional<Hold>& missing, const Facts& facts, const PlannerConfig& config) {
    const RoleTick& tick = facts.tick;
    const Demand& demand = facts.demand;
    const Restraint& restraint = tick.restraint;
    std::optional<Reason> blind = restraint.shrink_blocked;
    if (missing) {
        blind = missing->reason;
        const bool waits = tick.gateway_silent_since && in.reason == Reason::scale_down_stabilizing;
        if (in.replicas == tick.counted_replicas && (missing->reason == Reason::engines_stuck || waits))
            in.reason = missing->reason;
    }
    if (config.mode == Mode::agg && tick.fleet.ttft.count <= 0.0 && demand.measured &&
        demand.basis != DemandBasis::idle)
        blind = Reason::insufficient_data;  // the cost of prefill is unknown

    // A scale-down removes the replicas that are not ready first, as far as the workload does. Any other
    // count comes on top of them. Stuck replicas are named first, but a scheduler may not heed that.
    const Replicas desired = tick.desired();
    const Replicas kept = restraint.unready_kept;
    const bool keeps_all = in.replicas > tick.ready - tick.disrupted || in.replicas >= tick.counted_replicas;
    if (keeps_all) {
        in.replicas = in.replicas + tick.unavailable;
    } else if (in.replicas > Replicas{0} || tick.stuck > Replicas{0}) {
        in.replicas =
            std::min(desired, in.replicas + std::min(tick.stuck + tick.disrupted, tick.unavailable) + kept);
    }
    if (restraint.overdue > Replicas{0} && ready_suffice && config.load_scaling_down_sensitivity > 0)
        in = {std::min(in.replicas, tick.ready + std::max(restraint.lost, kept) + tick.stuck),
              Reason::scale_down};

    const bool is_changing =
        restraint.closed.value_or(blind.value_or(Reason::no_change)) == Reason::scaling_in_progress &&
        blind.value_or(Reason::scaling_in_progress) == Reason::scaling_in_progress;
    if (const Replicas count = std::max(in.replicas, without_spare.value_or(desired));
        is_changing && count < desired)
        return {{count, Reason::scale_down}};
    const bool replaces = replaces_open_decision(std::max(in.replicas, config.minimum(tick.role)), tick);
    if (restraint.closed && !replaces) {
        const Held held{{desired, *restraint.closed}, restraint.frozen};
        if (restraint.closed == Reason::paused || restraint.closed == Reason::standby ||
            restraint.closed == Reason::workload_missing)
            return held;
        // Replicas that have not started may be taken back.
        const Replicas least = std::max({in.replicas, tick.ready + kept, config.minimum(tick.role)});
        if (least < desired && !blind) return {{least, in.reason}, false, true};
        // A budget or a maximum, which come later, may still change the count. With a choice of pools, equal
        // counts do not show that a move has ended.
        const bool has_choice = config.pools.size() > roles_in(config.mode).size();
        if (is_carried_out(tick) && !blind && !has_choice) return {held.result, false, true};
        if (restraint.frozen || in.replicas <= desired) return held;
    }
    const Replicas known = std::min(desired, facts.unheard.enough.value_or(desired));
    if (blind && in.replicas < known)
        return {{known, known < desired ? Reason::scale_down : *blind}, false, replaces};
    // While engines are still being discovered, a scale-up must not end below the fleet that is known to
    // exist.
    if (restraint.growth_at_least && in.replicas > desired)
        in.replicas = std::max(in.replicas, *restraint.growth_at_least + (in.replicas - desired));
    return {in, false, replaces};
}

}  // namespace

Held hold(StageResult in, bool ready_suffice, std::optional<Replicas> without_spare, const Facts& facts,
          const PlannerConfig& config) {
    const std::optional<Hold> missing = missing_data(facts.demand, facts.tick, config);
    Held held = held_count(in, ready_suffice, without_spare, missing, facts, config);
    held.missing_data = missing;
    // Replicas that serve unheard lower the load of the others, which then seem to suffice.
    const RoleTick& tick = facts.tick;
    const bool in_doubt = facts.demand.doubt.late > 0.0 && facts.load_needs.forecast > tick.ready;
    if (in_doubt && held.result.replicas < tick.desired()) {
        held.result = {tick.desired(), Reason::engines_missing};
        held.missing_data = missing.value_or(
            Hold{tick.role, Reason::engines_missing, tick.restraint.since.value_or(tick.now), std::nullopt});
    }
    return held;
}

}  // namespace dynaplan::plan::pipeline
