#include "replay/decision_differences.hpp"

#include <algorithm>

namespace dynaplan::replay {

namespace {

// Until either run decides on a role, both have the count that the decision starts from.
void follow_decision(const DecisionRow& row, DecidedFleet& own, DecidedFleet& other) {
    for (const Role role : all_roles) {
        const std::optional<Replicas> start = row.expected[role] ? row.expected[role] : row.ready[role];
        if (!own.roles[role] && !other.roles[role]) own.roles[role] = other.roles[role] = start;
        if (const auto& count = role == Role::prefill ? row.scale.prefill : row.scale.decode)
            own.roles[role] = count;
    }
    if (own.pools.empty() && other.pools.empty()) other.pools = row.scale.observed_pools;
    own.pools = row.scale.pools;
}

}  // namespace

std::vector<DecisionDifference> differences_between(const std::vector<DecisionRow>& before,
                                                    const std::vector<DecisionRow>& after, TimePoint end) {
    struct Step {
        const DecisionRow* row;
        bool is_after;
    };
    std::vector<Step> steps;
    for (const auto* rows : {&before, &after}) {
        for (const DecisionRow& row : *rows) {
            if (!row.fate.refused) steps.push_back({&row, rows == &after});
        }
    }
    std::ranges::stable_sort(steps, {}, [](const Step& step) { return step.row->at; });

    std::vector<DecisionDifference> differences;
    DecisionDifference now;
    for (std::size_t i = 0; i < steps.size();) {
        now.from = steps[i].row->at;
        for (; i < steps.size() && steps[i].row->at == now.from; ++i) {
            follow_decision(*steps[i].row, steps[i].is_after ? now.after : now.before,
                            steps[i].is_after ? now.before : now.after);
        }
        now.until = i < steps.size() ? steps[i].row->at : std::max(end, now.from);
        if (now.before == now.after) continue;
        if (!differences.empty() && differences.back().until == now.from &&
            differences.back().before == now.before && differences.back().after == now.after) {
            differences.back().until = now.until;
        } else {
            differences.push_back(now);
        }
    }
    return differences;
}

}  // namespace dynaplan::replay
