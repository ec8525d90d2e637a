// Keeps the roles of a deployment without pools within their maximums, the GPU and power budgets, and the
// lower GPU bound.
#pragma once

#include <cstdint>
#include <optional>

#include "core/config.hpp"
#include "core/effect.hpp"
#include "core/tick.hpp"

namespace dynaplan::plan {

// A role that the mode does not have keeps the defaults.
struct RolePlan {
    Replicas current{};  // desired before this tick
    Replicas ready{};
    Replicas terminating{};
    Replicas overdue{};  // or lost for as long
    Replicas minimum{};
    Replicas wish{};    // the policy's count without a GPU budget
    Replicas target{};  // the policy's count; limit_fleet() updates it
    Needs needs;
    bool frozen = true;
    bool may_yield = false;  // its load is known, so the other role may take GPUs from it
    bool ordering = false;   // `current` is an unacknowledged scale-up
    bool counted = true;     // false while more replicas than `current` may run
    bool rolling = false;
    std::optional<Gpus> gpus = Gpus{0};
    std::optional<std::int64_t> watts = 0;
    std::optional<Reason> limited_by{};           // not set by the division of max_gpu_budget alone
    Gpus gpu_credit{};                            // as in TickInput
    std::optional<Gpus> terminating_gpus{};       // if they differ from new replicas in size
    std::optional<Replicas> scheduled_maximum{};  // as in Restraint
    std::optional<Replicas> granted{};            // as in ReplicaLimits
};

enum class Division : std::uint8_t { pending, done };  // the classic policy divides max_gpu_budget itself
void limit_fleet(PerRole<RolePlan>&, const PlannerConfig&, Division);

// The clamp that a reason of limit_fleet() belongs to.
[[nodiscard]] inline ClampStage clamp_of(Reason reason) {
    return reason == Reason::maximum_applied ? ClampStage::maximum : ClampStage::budget;
}

}  // namespace dynaplan::plan
