// How long the replicas of another autoscaler took to start, as the load history shows it.
#pragma once

#include <optional>

#include "backtest/series.hpp"

namespace dynaplan::estimate {

// The median of the latest starts, in seconds. A start lasts from when the fleet gets more GPUs until as many
// are ready. Empty if the series has none.
[[nodiscard]] std::optional<double> observed_startup_s(const backtest::Series&);

}  // namespace dynaplan::estimate
