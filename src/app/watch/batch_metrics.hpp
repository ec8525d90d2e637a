// Metrics of the spare capacity, and of the dispatchers of batch work.
#pragma once

#include <optional>

#include "core/effect.hpp"
#include "observe/exposition.hpp"

namespace dynaplan::app {

// From the last tick's report, if there is one.
void add_batch_metrics(observe::Exposition&, const std::optional<DiagnosticsReport>&,
                       std::optional<double> async_saturation);

}  // namespace dynaplan::app
