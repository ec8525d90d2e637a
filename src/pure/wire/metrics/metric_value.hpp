// Numbers as Prometheus writes them, in its answers and on the pages that it reads: "5400", "1.5e+06", "NaN",
// "+Inf".
#pragma once

#include <optional>
#include <string_view>

namespace dynaplan::wire {

// Nothing for what is no number as a whole, and for one that is too large for a double.
std::optional<double> parse_metric_value(std::string_view text);

}  // namespace dynaplan::wire
