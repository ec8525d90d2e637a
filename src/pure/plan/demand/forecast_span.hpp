// For how long the capacity has to do that is ordered at a throughput tick: until what the next tick orders
// has started as well. That is `throughput_adjustment_interval` and a start-up time. So the measured start-up
// time lengthens what a forecast covers, where it is longer than the interval, too, and not the time between
// two forecasts: fewer of them would only see a rise later.
#pragma once

#include <cstdint>
#include <optional>

#include "core/config.hpp"
#include "core/units.hpp"

namespace dynaplan::plan {

// A start-up that takes longer is a fault, and no reason to look hours ahead.
inline constexpr std::int64_t windows_covered_most = 20;

// In whole windows of `interval`, 1 to windows_covered_most; 1 while no start-up has been measured.
[[nodiscard]] std::int64_t windows_covered(Seconds interval, std::optional<Seconds> startup);

// The same as time. Under preset dynamo, it is always one window.
[[nodiscard]] Seconds forecast_span(const PlannerConfig&, std::optional<Seconds> startup);

}  // namespace dynaplan::plan
