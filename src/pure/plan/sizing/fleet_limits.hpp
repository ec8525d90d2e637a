// Limits on the whole deployment that apply after either policy: GPUs reserved by overdue replicas, the lower
// GPU bound and the power budget.
#pragma once

#include <cstdint>
#include <optional>

#include "core/config.hpp"
#include "core/reasons.hpp"

namespace dynaplan::plan {

// A role that the mode does not have keeps the defaults.
struct RolePlan {
    Replicas current{};  // desired before this tick
    Replicas ready{};
    Replicas overdue{};  // or lost for as long
    Replicas minimum{};
    Replicas wish{};    // the policy's count without a GPU budget
    Replicas target{};  // the policy's count; limit_fleet() updates it
    bool frozen = true;
    bool ordering = false;  // `current` is an unacknowledged scale-up
    bool counted = true;    // false while more replicas than `current` may run
    bool rolling = false;
    std::optional<Gpus> gpus = Gpus{0};
    std::optional<std::int64_t> watts = 0;
    std::optional<Reason> limited_by{};
};

void limit_fleet(PerRole<RolePlan>&, const PlannerConfig&);

}  // namespace dynaplan::plan
