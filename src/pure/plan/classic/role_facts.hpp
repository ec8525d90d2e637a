// The counts, capabilities and models of one role at a tick.
#pragma once

#include <optional>

#include "core/capabilities.hpp"
#include "core/units.hpp"
#include "model/role_model.hpp"

namespace dynaplan::plan {

// What the rules know of a role at a tick.
struct RoleFacts {
    Replicas ready{0};
    std::optional<Replicas> expected;
    Replicas minimum{1};
    Replicas floor{1};  // of throughput scaling
    Capabilities capabilities;
    const model::RoleModel* models = nullptr;
    [[nodiscard]] Replicas standing() const { return expected.value_or(ready); }
};

}  // namespace dynaplan::plan
