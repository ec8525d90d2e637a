// What the core of a live planner needs from a configuration.
#pragma once

#include <optional>
#include <string>

#include "app/config/config_app.hpp"
#include "core/scale_request.hpp"
#include "decision/coordinator.hpp"
#include "runtime/tick_values.hpp"

namespace dynaplan::app {

decision::CoordinatorConfig coordinator_config(const AppConfig&);

// What another process has written into the store of a planner that leads, for the log; empty where `seen` is
// what was known.
std::string foreign_change(const decision::StoredState& known, const decision::StoredState& seen);

// The last forecast, as a global planner is told it; empty while there is none.
std::optional<PredictedLoad> predicted_load(const runtime::TickValues&);

}  // namespace dynaplan::app
