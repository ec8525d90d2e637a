#include "plan/classic/reference_clamp.hpp"

#include <algorithm>
#include <utility>

namespace dynaplan::plan {

namespace {

Reason label(Replicas current, bool capped, Replicas final) {
    if (final > current) return Reason::scale_up;
    if (capped) return Reason::scale_down_capped_by_throughput;
    return final < current ? Reason::scale_down : Reason::no_change;
}

int weight_of_label(Reason r) {
    switch (r) {
        case Reason::scale_up: return 4;
        case Reason::scale_down_capped_by_throughput: return 3;
        case Reason::scale_down: return 2;
        default: return 1;
    }
}

}  // namespace

ScalingTarget clamp_to_budget(ScalingTarget wanted, const Budget& budget, const PlannerConfig& c) {
    if (c.mode == Mode::disagg) {
        const PerRole<Replicas> pair = budget_pair_reference(budget, {*wanted.prefill, *wanted.decode});
        return {pair.prefill, pair.decode};
    }
    const Role role = entry_role(c.mode);
    wanted[role] = budget_single_reference(budget, role, *wanted[role]);
    return wanted;
}

std::optional<ScalingTarget> clamp_load(LoadProposal& proposal, const PerRole<RoleFacts>& roles,
                                        const Budget& budget, const PlannerConfig& c) {
    if (!proposal.decided) return std::nullopt;
    const bool disagg = c.mode == Mode::disagg;
    const bool agg_sla = c.mode == Mode::agg && !c.easy();
    PerRole<Replicas> load;
    PerRole<Replicas> floored;
    ScalingTarget target;
    for (const Role role : roles_in(c.mode)) {
        load[role] = proposal.value[role].value_or(roles[role].ready);
        floored[role] = c.enable_throughput_scaling ? std::max(load[role], roles[role].floor) : load[role];
        // In the modes prefill and decode only the budget applies the minimum, so it needs a GPU count.
        target[role] =
            disagg || c.mode == Mode::agg ? std::max(floored[role], roles[role].minimum) : floored[role];
    }
    target = clamp_to_budget(target, budget, c);

    const bool emits_unchanged = !agg_sla && c.policy.equal_decision == EqualDecision::reference;
    bool changed = false;
    int weight = 0;
    for (const Role role : roles_in(c.mode)) {
        const Replicas current = roles[role].ready;
        const Replicas final = *target[role];
        // In mode disagg only the floor counts as capping; otherwise the minimum and the budget do too.
        const bool raised = (disagg ? floored[role] : final) > load[role];
        const bool shrinks = (disagg || agg_sla ? load[role] : final) < current;
        const Reason reason = label(current, raised && shrinks, final);
        if (disagg) proposal.reason_of[role] = reason;
        if (weight_of_label(reason) > std::exchange(weight, weight_of_label(reason)))
            proposal.reason = reason;
        changed = changed || final != current;
        if (final == current && !emits_unchanged) target[role].reset();
    }
    return changed || (emits_unchanged && !disagg) ? std::optional{target} : std::nullopt;
}

}  // namespace dynaplan::plan
