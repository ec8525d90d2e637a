// Metrics of what the default policy adds to the measured load: the margin, trials, and safety limits.
#pragma once

#include <optional>

#include "core/effect.hpp"
#include "observe/exposition.hpp"

namespace dynaplan::app {

// From the last tick's report, if there is one. What that tick did not set has no series.
void add_sizing_metrics(observe::Exposition& out, const std::optional<DiagnosticsReport>& report);

}  // namespace dynaplan::app
