// What a role claims from a budget, what it gets, and the decision that follows.
#pragma once

#include <optional>
#include <vector>

#include "plan/pipeline/claims/recommendation.hpp"
#include "plan/pipeline/facts/facts.hpp"
#include "plan/pipeline/limits/limit.hpp"
#include "plan/pipeline/limits/safety.hpp"
#include "plan/pipeline/limits/spare.hpp"
#include "plan/pipeline/pools/pool_limits.hpp"

namespace dynaplan::plan::pipeline {

// The parts of a role's count that rank above its reserve. Any other claim is reserve.
[[nodiscard]] Needs needs_of(const Facts&, const Recommendation&);

struct Allocated {
    Limited limited;
    Needs needs;
    bool closed = false;                // no count may change
    bool may_supersede = false;         // a limit may change the count of an open decision
    bool cut_by_budget = false;         // or by the maximum
    bool limited_otherwise = false;     // than by the division of max_gpu_budget
    std::vector<ReplicaGroup> groups;   // the role, or each of its pools
    std::optional<PooledResult> mixed;  // with a choice of pools
};

// The counts of the groups after the safety limits.
struct Safe {
    Counts targets;
    std::optional<SafetyResult> change;
};

struct Decided {
    Limited limited;
    PooledResult pooled;           // empty without pools
    std::optional<NodeAsk> ask{};  // empty with a choice of pools
};

[[nodiscard]] Decided decision_of(const Facts&, const Allocated&, const Safe&, const OnNodes&);

}  // namespace dynaplan::plan::pipeline
