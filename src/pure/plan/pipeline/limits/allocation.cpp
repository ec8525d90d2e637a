#include "plan/pipeline/limits/allocation.hpp"

#include "plan/pipeline/measure/guess.hpp"

namespace dynaplan::plan::pipeline {

namespace {

// A role's only pool has the count of a role without pools.
PooledResult only_pool(const Market& market, const Allocated& allocated, Replicas target) {
    const Replicas wish = allocated.limited.without_budget;
    const auto gpus = [&](std::optional<Replicas> count) {
        return static_cast<double>(std::min(count.value_or(wish), wish).count()) *
               market.offers.front().takes[gpu_resource];
    };
    const std::int64_t count = target.count();
    const PoolView& pool = market.pools.front();
    const bool lacks_stock = pool.is_short && count > pool.ready + pool.disrupted;
    const PoolReason reason = lacks_stock     ? PoolReason::unavailable
                              : target < wish ? PoolReason::budget
                              : count == 0    ? PoolReason::not_needed
                                              : PoolReason::cheapest;
    PooledResult named;
    named.gpus.up_to = {0.0, gpus(allocated.needs.present), gpus(allocated.needs.forecast), gpus(wish)};
    named.proposal = {{count}, {count}, {reason}, static_cast<double>(count), lacks_stock};
    named.needs = {{wish, allocated.needs.present.value_or(wish), allocated.needs.forecast.value_or(wish)}};
    return named;
}

}  // namespace

Needs needs_of(const Facts& facts, const Recommendation& recommended) {
    const RoleTick& tick = facts.tick;
    const Demand& demand = facts.demand;
    const bool is_unknown = !facts.load_needs.present || !facts.load_needs.forecast;
    if (is_unknown && facts.unheard.replicas > tick.ready) {  // a guess ranks as a reserve
        const Replicas known =
            std::max(tick.ready, recommended.scheduled.value_or(tick.ready)) + tick.unavailable;
        return {known, known, tick.unavailable};
    }
    if (is_unknown) return facts.load_needs;
    // Far above what its engines serve, a role's load is inferred from queues, and too rough to rank by.
    Replicas present =
        std::min(*facts.load_needs.present, std::max(most_on_a_guess(tick.ready), tick.ready + Replicas{2}));
    Replicas forecast = *facts.load_needs.forecast;
    // A role without a replica stops the other one too.
    present = std::max({present, recommended.scheduled.value_or(present), facts.deadline.urgent,
                        Replicas{demand.traffic.idle ? 0 : 1}});
    // While the replicas have room, the last load is only expected to return.
    Replicas& tier = facts.has_room() && !demand.filling ? forecast : present;
    tier = std::max(tier, facts.last_need.value_or(tier));
    // The load reads low while a backlog drains.
    present = std::max(
        present, tick.fleet.breach ? tick.ready : std::min(tick.ready, tick.replicas_for(demand.served)));
    // Full engines that turn requests away show no more load than they serve.
    if (demand.overloaded && (facts.breach || facts.growth.symptom)) {
        present = std::max(present, tick.ready + Replicas{1});
        forecast = std::max(forecast, recommended.result.replicas);
    }
    // A lower count may remove a replica that serves before those that do not.
    const Replicas kept = std::min(present, tick.ready) + tick.restraint.unready_kept;
    present = std::max(present, kept - tick.unavailable);
    const Replicas lasting = std::max({facts.lasting, recommended.scheduled.value_or(Replicas{1}),
                                       facts.deadline.urgent, facts.last_need.value_or(Replicas{1})});
    const auto total = [&tick](Replicas count) {
        return static_cast<double>((count + tick.unavailable).count());
    };
    return {present + tick.unavailable, std::max(forecast, present) + tick.unavailable, tick.unavailable,
            std::min(1.0, ratio(total(lasting), total(present), 1.0))};
}

Decided decision_of(const Facts& facts, const Allocated& allocated, const Safe& safe, const OnNodes& nodes) {
    Decided decided{allocated.limited, allocated.mixed.value_or(PooledResult{})};
    StageResult& result = decided.limited.result;
    if (safe.change) {
        decided.limited.safety = safe.change;
        result.reason = Reason::safety_limit;
    }
    if (allocated.mixed) {
        decided.pooled.proposal.target = safe.targets;
        return decided;
    }
    result.replicas = Replicas{safe.targets.front()};
    result = nodes.changed.value_or(result);
    decided.ask = nodes.ask;
    if (facts.market.pools.empty()) return decided;
    decided.pooled = only_pool(facts.market, allocated, result.replicas);
    const Replicas wish = allocated.limited.without_budget;
    if (decided.pooled.proposal.lacks_stock && wish == facts.tick.desired() && result.replicas == wish &&
        !allocated.limited_otherwise)
        result.reason = Reason::pools_unavailable;
    return decided;
}

}  // namespace dynaplan::plan::pipeline
