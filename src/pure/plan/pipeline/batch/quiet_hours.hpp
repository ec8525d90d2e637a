// Spreads batch work over the hours before its deadline, so that the fleet stays as small as it can.
#pragma once

#include <span>
#include <vector>

namespace dynaplan::plan::pipeline {

// By how much the load of each hour within `seconds` exceeded that of the first one yesterday. A single 0 if
// that is unknown.
[[nodiscard]] std::vector<double> hourly_rises(std::span<const float> yesterday, double seconds);

// The batch load of the first hour, if all hours must have `mean` on average. Each hour has `unused` anyway,
// and the rest fills the quietest hours to one level.
[[nodiscard]] double first_hour_load(std::span<const double> rises, double mean, double unused);

}  // namespace dynaplan::plan::pipeline
