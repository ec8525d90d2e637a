// The answer of a tick under `measure_only`.
#pragma once

#include "core/tick.hpp"

namespace dynaplan::plan {

// Keeps what was measured. Drops every wish for replicas, and every figure that depends on a latency target.
[[nodiscard]] TickResult measurements_of(const TickResult&);

}  // namespace dynaplan::plan
