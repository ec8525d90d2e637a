// Metrics of what requests got: measured at the frontend, and estimated from FPMs.
#pragma once

#include <optional>

#include "core/config.hpp"
#include "core/effect.hpp"
#include "observe/exposition.hpp"

namespace dynaplan::app {

// From the last tick's report, if there is one. What that tick did not know has no series.
void add_outcome_metrics(observe::Exposition&, const std::optional<DiagnosticsReport>&, const PlannerConfig&);

}  // namespace dynaplan::app
