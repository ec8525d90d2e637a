// The period that an operator wants a planner to leave out. Times are Unix seconds.
#pragma once

#include <optional>
#include <string_view>

#include "ledger/time_range.hpp"

namespace dynaplan::ledger {

// Reads a JSON object of texts: `last`, `next`, or `from` with an optional `to`. An empty one has no period.
// An error begins with the name of the member that is wrong.
[[nodiscard]] Result<std::optional<TimeRange>> forgotten_period(std::string_view body, double now);

}  // namespace dynaplan::ledger
