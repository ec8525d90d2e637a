// Finds how a fleet was sized before the planner took it over.
#pragma once

#include <cstdint>
#include <optional>

#include "usage/baseline.hpp"
#include "usage/usage.hpp"

namespace dynaplan::usage {

// The hour in which the planner took over: it began to scale after a day or more in which it did not, or it
// had scaled for an hour. Later advisory time shows a fleet that the planner left, not the one before it.
[[nodiscard]] std::optional<std::int64_t> takeover_hour(const Hours&);

// From the last week of these hours, which must end with the takeover.
[[nodiscard]] EarlierFleet earlier_fleet_of(Hours, const backtest::History&);

}  // namespace dynaplan::usage
