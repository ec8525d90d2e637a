// Stage 5: does an open decision, a pause, standby or missing data forbid the change?
#pragma once

#include <vector>

#include "plan/pipeline/demand/demand.hpp"

namespace dynaplan::plan::pipeline {

struct Held {
    StageResult result;
    bool frozen = false;   // not even the minimum or the budget may change the count
    bool cancels = false;  // takes back a pending change, and may supersede the open decision
};

// Appends the holds that the planner's guard does not know of.
// The input counts working replicas. The result is a desired count, which includes unavailable ones.
[[nodiscard]] Held hold(StageResult, bool ready_suffice, const Demand&, const RoleTick&, const PlannerConfig&,
                        std::vector<Hold>&);

}  // namespace dynaplan::plan::pipeline
