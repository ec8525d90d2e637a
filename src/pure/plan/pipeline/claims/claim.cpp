#include "plan/pipeline/claims/claim.hpp"

#include <utility>

namespace dynaplan::plan::pipeline {

namespace {

Recommendation largest_claim(std::span<const ClaimRule> rules, const Facts& facts, const Outlook& outlook,
                             const PlannerConfig& config) {
    Recommendation r;
    r.order_load = outlook.load;
    bool first = true;
    for (const ClaimRule rule : rules) {
        ReplicaClaim claim = rule(facts, outlook, config);
        if (std::exchange(first, false) || claim.replicas > r.result.replicas) {
            if (claim.on_trial) r.on_trial = claim.replicas - r.result.replicas;
            r.result = {claim.replicas, claim.reason};
            r.from_traffic = claim.from_traffic;
        }
        if (claim.gives_reason) r.result.reason = claim.reason;
        if (claim.at_once) r.at_once = std::max(r.at_once, std::optional{claim.replicas});
        if (!claim.range) continue;
        r.scheduled = claim.replicas;
        r.range = std::move(claim.range);
    }
    const RoleTick& tick = facts.tick;
    r.ready_suffice = facts.needed && !tick.fleet.breach && r.result.replicas <= tick.ready - tick.disrupted;
    return r;
}

}  // namespace

PerRole<Recommendation> recommend(std::span<const ClaimRule> rules, const PerRole<Facts>& facts,
                                  const PlannerConfig& config) {
    PerRole<Recommendation> recommended;
    std::optional<double> rise;  // that a role expects, if it orders
    for (const Role role : roles_in(config.mode)) {
        const Demand& demand = facts[role].demand;
        recommended[role] = largest_claim(rules, facts[role], {false, demand.load_until_next_order}, config);
        const Replicas most = facts[role].maximum(config).value_or(Replicas{INT64_MAX});
        if (std::min(recommended[role].result.replicas, most) > facts[role].tick.counted_replicas)
            rise = std::max(rise.value_or(1.0), ratio(demand.load_until_next_order, demand.load));
    }
    if (!rise) return recommended;
    // An order blocks both roles, which see the same requests. So their rules look further ahead.
    for (const Role role : roles_in(config.mode)) {
        const Facts& own = facts[role];
        const double shared = own.tick.blocked > own.tick.startup / 2.0 ? *rise * own.demand.load : 0.0;
        recommended[role] =
            largest_claim(rules, own, {true, std::max(own.demand.load_until_next_order, shared)}, config);
    }
    return recommended;
}

}  // namespace dynaplan::plan::pipeline
