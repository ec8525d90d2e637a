// How long a threshold target of the default preset waits before it scales down.
#pragma once

#include "plan/fleet/guard.hpp"

namespace dynaplan::plan {

// For how long everything must have spoken for less before a role shrinks.
[[nodiscard]] Seconds shrink_after(std::optional<Seconds> startup);
// Adds what the role's history says to the input of a tick, which has the guard's restraint.
void add_patience(Role, const Guard&, const PlannerConfig&, TickInput&);
// Adds the result of a tick to the role's history.
void remember_tick(Role, Guard&, const ScheduledTick&, const TickResult&);

}  // namespace dynaplan::plan
