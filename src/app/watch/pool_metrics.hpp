// Metrics of each pool: its replicas, its cost, and what was measured of it.
#pragma once

#include <optional>

#include "core/effect.hpp"
#include "observe/exposition.hpp"

namespace dynaplan::app {

// From the last tick's report, if there is one. What is not known has no series.
void add_pool_metrics(observe::Exposition& out, const std::optional<DiagnosticsReport>& report);

}  // namespace dynaplan::app
