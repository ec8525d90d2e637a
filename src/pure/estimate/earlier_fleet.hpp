// Finds how a fleet was sized before the planner took it over.
#pragma once

#include <cstdint>
#include <optional>

#include "ledger/baseline.hpp"
#include "ledger/usage.hpp"

namespace dynaplan::estimate {

// The hour in which the planner took over: it began to scale after a day or more in which it did not, or it
// had scaled for an hour. Later advisory time shows a fleet that the planner left, not the one before it.
[[nodiscard]] std::optional<std::int64_t> takeover_hour(const ledger::Hours&);

// From the last week of these hours, which must end with the takeover.
[[nodiscard]] ledger::EarlierFleet earlier_fleet_of(ledger::Hours, const backtest::History&);

}  // namespace dynaplan::estimate
