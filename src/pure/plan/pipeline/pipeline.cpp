#include "plan/pipeline/pipeline.hpp"

#include <array>

#include "plan/pipeline/claims/deadline.hpp"
#include "plan/pipeline/claims/last_load.hpp"
#include "plan/pipeline/claims/load.hpp"
#include "plan/pipeline/claims/lost_replicas.hpp"
#include "plan/pipeline/claims/prefix_cache.hpp"
#include "plan/pipeline/claims/schedule.hpp"
#include "plan/pipeline/claims/stuck_engines.hpp"
#include "plan/pipeline/claims/traffic.hpp"
#include "plan/pipeline/claims/trial.hpp"
#include "plan/pipeline/claims/unheard.hpp"
#include "plan/pipeline/claims/wake.hpp"

namespace dynaplan::plan::pipeline {

namespace {

// A trial comes after the rules that have a cause, so that only what it adds to them is on trial.
constexpr std::array claim_rules{
    ClaimRule{load_claim},      ClaimRule{stuck_engines_claim}, ClaimRule{traffic_claim},
    ClaimRule{last_load_claim}, ClaimRule{schedule_claim},      ClaimRule{deadline_claim},
    ClaimRule{unheard_claim},   ClaimRule{prefix_cache_claim},  ClaimRule{lost_replicas_claim},
    ClaimRule{trial_claim},     ClaimRule{wake_claim},
};

// A standby holds every replica. Those that it would remove are the ones that the leader keeps as spare.
Replicas leaders_spare(const Stabilized& stabilized, const RoleTick& tick, const PlannerConfig& config) {
    const Replicas needed = stabilized.unpaced.value_or(stabilized.result.replicas);
    return std::max(Replicas{0}, tick.counted_replicas - std::max(needed, config.minimum(tick.role)));
}

}  // namespace

// Each result is a constant, so no stage can change what an earlier one has found.
TickResult Pipeline::on_tick(const ScheduledTick& scheduled, const TickInput& in, PerRole<RolePlan>& plans) {
    TickResult result;
    const PerRole<Facts> facts = find_facts(scheduled, in, result);
    const PerRole<Recommendation> recommended = recommend(claim_rules, facts, config_);
    const PerRole<Stabilized> stabilized = for_roles([&](Role r) {
        return state(r).stabilize.run(recommended[r], facts[r], state(r).spare.without_spare(), config_);
    });
    const auto held_at = [&](Role r, StageResult count) {
        return hold(count, recommended[r].ready_suffice, state(r).spare.without_spare(), facts[r], config_);
    };
    const auto limited_at = [&](Role r, const Held& count) {
        return limit_role(count, recommended[r].at_once, can_wake(facts[r].tick), facts[r], config_);
    };
    const PerRole<Held> held = for_roles([&](Role r) { return held_at(r, stabilized[r].result); });
    const PerRole<Limited> limited = for_roles([&](Role r) { return limited_at(r, held[r]); });
    const PerRole<Replicas> needed = for_roles([&](Role r) {
        const std::optional<Replicas>& unpaced = stabilized[r].unpaced;
        return unpaced ? limited_at(r, held_at(r, {*unpaced, Reason::scale_down})).result.replicas
                       : limited[r].result.replicas;
    });
    const PerRole<Limited> drained = for_roles([&](Role r) {
        return config_.advisory ? limited[r] : batch_.await_drain(limited[r], in.nodes[r].kept, facts[r]);
    });
    const PerRole<Limited> bounded =
        for_roles([&](Role r) { return bound_growth(drained[r], recommended[r].scheduled, facts[r]); });
    const PerRole<Allocated> allocated = allocate({facts, recommended, held, bounded}, in, plans);
    const PerRole<Safe> safe = keep_serving(facts, allocated, in);
    const PerRole<OnNodes> on_nodes = follow_nodes(facts, allocated, safe, needed, in);
    const PerRole<Decided> decided =
        for_roles([&](Role r) { return decision_of(facts[r], allocated[r], safe[r], on_nodes[r]); });

    const TickStages stages{facts, recommended, stabilized, held, allocated, decided};
    explain(stages, scheduled, in, plans, result);
    for (const Role role : roles_) {
        if (const std::optional<Hold>& wait = on_nodes[role].wait) result.holds.push_back(*wait);
    }
    result.batch = grant_leases(stages, bounded);
    learn(stages, scheduled, result.measured);
    return result;
}

void Pipeline::explain(const TickStages& stages, const ScheduledTick& scheduled, const TickInput& in,
                       PerRole<RolePlan>& plans, TickResult& result) const {
    const TimePoint now = in.now;
    result.measured = evidence_.measured(now);
    // Engines behind a router that caps them measure only the requests that it lets through.
    const bool capped =
        std::ranges::any_of(roles_, [&](Role role) { return stages.facts[role].demand.capped; });
    auto& m = result.measured;
    const bool shows_losses = m && (evidence_.has_rejections() || m->departed >= 1.0);
    if (m && capped && !shows_losses && !evidence_.sees_entry(now))
        m->attainment = m->attainment_min = m->attainment_max = std::nullopt;
    for (const Role role : roles_) {
        if (const std::optional<Hold>& missing = stages.held[role].missing_data)
            result.holds.push_back(*missing);
    }
    for (const Role role : roles_) {
        const RoleStages own = stages[role];
        write_role(own, state(role).meter, evidence_, traffic_.tokens_per_pass(), config_, result);
        result.scale_down_window = std::max(result.scale_down_window, std::optional{own.stabilized.window});
        if (!own.allocated.mixed) plans[role].target = own.limited.result.replicas;
        if (own.limited.result.reason == Reason::awaiting_gpus) plans[role].wish = plans[role].target;
        if (const auto& ask = result.node_asks[role] = stages.decided[role].ask)
            result.why.role[role]->stages->spare = ask->spare;
        if (own.facts.tick.restraint.closed == Reason::standby && in.nodes[role].kept > Replicas{0})
            result.why.role[role]->stages->spare = leaders_spare(own.stabilized, own.facts.tick, config_);
    }
    write_decision(stages, scheduled, config_, result);
    if (!config_.pools.empty()) explain_pools(stages, in, result);
}

// What the decision and its outcomes teach takes effect at the next tick.
void Pipeline::learn(const TickStages& stages, const ScheduledTick& scheduled,
                     const std::optional<MeasuredOutcomes>& measured) {
    update_survey(stages.facts);
    feed_back(stages, measured);
    end_left_out_period(stages.facts[roles_.front()].tick.now);
    estimate_elsewhere(stages.facts, measured);
    for (const Role role : roles_) {
        const RoleStages own = stages[role];
        const RoleTick& tick = own.facts.tick;
        // The planner's own scale-down is no loss of replicas.
        if (const Replicas kept = own.stabilized.result.replicas; !absence_ && kept < tick.counted_replicas)
            state(role).demand.last_load().lower(static_cast<double>(kept.count()) * tick.ranks);
        if (tick.fleet.ttft.count > 0.0)
            ttft_audit_.estimated(Seconds{tick.fleet.ttft.sum / tick.fleet.ttft.count});
        if (tick.fleet.pass.count > 0.0)
            itl_audit_.estimated(
                Seconds{tick.fleet.pass.sum / tick.fleet.pass.count / traffic_.tokens_per_pass()});
        if (own.limited.result.replicas > tick.desired()) ordered_at_ = tick.now;
        if (scheduled.run_throughput)
            traffic_.cap_floor(role, step_range(tick.counted_replicas, config_).second);
        if (!config_.pools.empty()) follow_pools(own);
    }
}

}  // namespace dynaplan::plan::pipeline
