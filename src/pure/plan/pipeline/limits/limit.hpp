// What do the step size, the minimum, the maximum and the budgets allow?
#pragma once

#include <vector>

#include "plan/pipeline/limits/hold.hpp"
#include "plan/sizing/fleet_limits.hpp"

namespace dynaplan::plan::pipeline {

struct Limited {
    StageResult result;
    Replicas without_budget{};
    std::vector<ClampStage> clamps;
    std::optional<SafetyResult> safety{};
};

void clamp_to(Limited&, Replicas, ClampStage, Reason);
// The step size and the minimum, without the maximum and the budgets.
// `at_once` is ordered in one step. `can_wake`: a request would bring the role back from zero; empty if no
// source says.
[[nodiscard]] Limited limit_role(const Held&, std::optional<Replicas> at_once, std::optional<bool> can_wake,
                                 const Facts&, const PlannerConfig&);

}  // namespace dynaplan::plan::pipeline
