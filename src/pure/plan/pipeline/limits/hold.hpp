// Does an open decision, a pause, standby or missing data forbid the change?
#pragma once

#include <optional>

#include "plan/pipeline/facts/facts.hpp"

namespace dynaplan::plan::pipeline {

struct Held {
    StageResult result;
    bool frozen = false;                 // not even the minimum or the budget may change the count
    bool cancels = false;                // a change may supersede the open decision
    std::optional<Hold> missing_data{};  // the planner's guard does not know of this hold
};

// The input counts working replicas. The result is a desired count, which includes unavailable ones.
// A change in progress holds no replicas beyond `without_spare`, because it may need their GPUs.
[[nodiscard]] Held hold(StageResult, bool ready_suffice, std::optional<Replicas> without_spare, const Facts&,
                        const PlannerConfig&);

}  // namespace dynaplan::plan::pipeline
