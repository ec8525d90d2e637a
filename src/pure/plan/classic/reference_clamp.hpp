// The clamps of the reference, each at its own place and with its own label.
// Source: specification, core semantics 6, 7 and 9.
#pragma once

#include <optional>

#include "core/config.hpp"
#include "core/tick.hpp"
#include "plan/classic/budget.hpp"
#include "plan/classic/load_pass.hpp"

namespace dynaplan::plan {

// Floors, minimum and budget over the load values, labelled; sets the reasons of the proposal.
[[nodiscard]] std::optional<ScalingTarget> clamp_load(LoadProposal&, const PerRole<RoleFacts>&, const Budget&,
                                                      const PlannerConfig&);
// The budget alone, over a count for each role of the mode. A throughput pass gets no other clamp.
[[nodiscard]] ScalingTarget clamp_to_budget(ScalingTarget, const Budget&, const PlannerConfig&);

}  // namespace dynaplan::plan
