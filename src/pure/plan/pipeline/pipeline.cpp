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
        const auto can_wake = wake_.can_wake(facts[r].tick, evidence_, traffic_.counts_requests(), config_);
        return limit_role(count, recommended[r].at_once, can_wake, facts[r], config_);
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

BatchResult Pipeline::grant_leases(const TickStages& stages, const PerRole<Limited>& wished) {
    const PerRole<RoleOutcome> outcomes = for_roles([&](Role role) {
        const RoleStages own = stages[role];
        // With a choice of pools, the decision is a sum of unlike replicas.
        const Replicas decided = (own.allocated.mixed ? wished[role] : own.limited).result.replicas;
        const Replicas most = std::min(own.facts.maximum(config_).value_or(Replicas{INT64_MAX}),
                                       state(role).bound.most().value_or(own.facts.tick.desired()));
        return RoleOutcome{.facts = &own.facts,
                           .replicas = config_.advisory ? own.facts.tick.ready : decided,
                           .most = most,
                           .refused = own.allocated.cut_by_budget || config_.advisory ||
                                      own.facts.tick.restraint.closed == Reason::paused,
                           .draining = wished[role].result.reason == Reason::batch_draining,
                           .bounded = config_.max_gpu_budget >= 0 || own.facts.maximum(config_),
                           .yesterday = state(role).demand.calendar().yesterday()};
    });
    return batch_.grant(outcomes, batch_pricing(), config_);
}

// What the decision and its outcomes teach takes effect at the next tick.
void Pipeline::learn(const TickStages& stages, const ScheduledTick& scheduled,
                     const std::optional<MeasuredOutcomes>& measured) {
    const TimePoint now = stages.facts[roles_.front()].tick.now;
    surveyed_.age(now);
    for (const Role role : roles_)
        surveyed_.demand[role] =
            surveyed_demand(stages.facts[role], state(role).meter.cost(), state(role).demand.highest_load());
    feed_back(stages, measured);
    end_left_out_period(now);
    estimate_elsewhere(stages.facts, measured);
    for (const Role role : roles_) {
        const RoleStages own = stages[role];
        const RoleTick& tick = own.facts.tick;
        // The planner's own scale-down is no loss of replicas.
        if (const Replicas kept = own.stabilized.result.replicas;
            !absence_.absence && kept < tick.counted_replicas)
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

// Requests that are turned away or held back spend the budget of the fullest role.
void Pipeline::feed_back(const TickStages& stages, const std::optional<MeasuredOutcomes>& measured) {
    constexpr double little_room_share = 0.9;  // of the capacity; its estimate can be too high by the rest
    const double late = measured ? 1.0 - measured->attainment.value_or(1.0) : 0.0;
    const PerRole<Facts>& facts = stages.facts;
    const Work& entry = facts[roles_.front()].work;
    const Role fullest = std::ranges::max(roles_, {}, [&](Role role) {
        return ratio(facts[role].demand.served, facts[role].tick.ready_engines());
    });
    for (const Role role : roles_) {
        const Facts& c = facts[role];
        Misses misses = c.misses;
        const double rejected = ratio(entry.rejected, entry.requests + entry.rejected);
        if (role == fullest) misses.ttft += rejected;
        if (c.tick.fleet.held_back) misses.ttft = 1.0;
        // Only a trial tells whether replicas prevent the misses of engines that have room and show none.
        const bool little_room =
            c.demand.load >= little_room_share * c.tick.ready_engines() && !c.growth.symptom;
        // No margin prevents the misses of a queue that is let in at once.
        const bool shown = c.demand.load >= full_share * c.tick.ready_engines() || little_room ||
                           (growth_.lasted_s(Symptom::queue) <= 0.0 &&
                            (c.demand.overloaded || shows_late(c, misses.ttft + misses.itl)));
        const Misses excess = growth_.above_baseline(misses);
        const bool telling = !state(role).refused;
        const double estimated =
            state(role).capacity.measure(c.work, state(role).meter.cost().decode_passes, c.demand, c.tick);
        if (stages.stabilized[role].result.reason == Reason::prefix_cache)
            state(role).cache.hold(c.work.elapsed);
        if (!left_out_for(c.tick.now))
            tune(state(role).tuner, c,
                 {telling ? std::optional{shown ? excess : Misses{}} : std::nullopt,
                  std::max(estimated, late), rejected},
                 stages.recommended[role].scheduled.value_or(Replicas{0}), config_);
        const bool down = c.tick.ready == Replicas{0} && c.tick.counted_replicas > Replicas{0} &&
                          c.tick.stuck == Replicas{0};
        const double missed = telling ? std::min(1.0, excess.ttft + excess.itl) : 0.0;
        if (!config_.pools.empty())
            state(role).capacity.budget().charge(c.market.elapsed, down ? 1.0 : missed, c.market.after_loss,
                                                 role, config_);
        if (stages.allocated[role].mixed) {  // the mix covers losses
            state(role).losses = {};
        } else if (c.tick.rules.has(Rule::lost_replicas)) {
            state(role).losses.observe(c.tick, down && !c.demand.traffic.idle ? 1.0 : missed,
                                       c.losses.share > 0.0);
        }
        constexpr std::array limits{Reason::budget_capped, Reason::maximum_applied,
                                    Reason::gpu_budget_guard_hold, Reason::power_budget_clamped,
                                    Reason::safety_limit};
        state(role).refused = std::ranges::count(limits, stages.decided[role].limited.result.reason) > 0;
    }
}

// The first token also waits for a decode pass, and for what no FPM shows, such as routing and KV transfer.
void Pipeline::estimate_elsewhere(const PerRole<Facts>& facts,
                                  const std::optional<MeasuredOutcomes>& measured) {
    const bool breach = std::ranges::any_of(roles_, [&](Role role) { return facts[role].tick.fleet.breach; });
    const double decode = config_.mode != Mode::disagg
                              ? 0.0
                              : std::min(decode_.meter.first_token_s(),
                                         first_token_passes * decode_.meter.cost().configured.pass);
    unseen_.learn(facts[roles_.front()], !breach && !growth_.seen(Symptom::late_requests), decode, measured,
                  config_);
    state(roles_.front()).meter.set_elsewhere(std::max(0.0, decode + unseen_.seconds));
    if (config_.mode == Mode::disagg)
        decode_.meter.set_elsewhere(std::max(0.0, prefill_.meter.idle_ttft_s() + unseen_.seconds));
}

void Pipeline::follow_pools(const RoleStages& stages) {
    RoleBeliefs& s = state(stages.facts.tick.role);
    const Market& market = stages.facts.market;
    const MixProposal& proposal = stages.pooled.proposal;
    if (!stages.allocated.mixed) s.mix.commit(market, {stages.limited.result.replicas}, proposal);
    const PoolIndex next = MixStage::next_reference(market, proposal.plan, s.meter.pools().reference());
    if (!next || stages.allocated.closed || market.advises) return;
    adapt({.role = s.role,
           .load_factor = s.meter.set_reference(market.pools[*next].index),
           .new_unit = market.offers[*next].level * market.offers[*next].pace});
}

}  // namespace dynaplan::plan::pipeline
