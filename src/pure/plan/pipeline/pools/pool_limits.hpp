// The stage limit for pools: divides the GPU and power budgets between the roles, and bounds each role's
// list.
#pragma once

#include "plan/pipeline/pools/mix.hpp"
#include "plan/sizing/allocator.hpp"

namespace dynaplan::plan::pipeline {

struct PooledRole {
    const MixStage* mix = nullptr;  // null: the mode does not have the role
    const Market* market = nullptr;
    MixDemand demand;
    Needs needs;          // in replicas of the reference pool
    Amounts foreign{};    // used by workers that belong to no pool
    bool closed = false;  // no count may change
    std::optional<Replicas> maximum{};
};

struct PooledResult {
    MixProposal proposal;
    std::optional<Reason> limited_by;  // the role gets less capacity than it wants
    Claim gpus;
    std::vector<PoolNeeds> needs;  // in the order of the market
};

[[nodiscard]] Amounts budget_of(const PlannerConfig&);
// A closed role keeps its counts.
[[nodiscard]] PerRole<PooledResult> limit_pools(PerRole<PooledRole>, const PlannerConfig&);

}  // namespace dynaplan::plan::pipeline
