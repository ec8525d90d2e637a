#include "plan/demand/forecast_span.hpp"

#include <algorithm>
#include <cmath>

namespace dynaplan::plan {

std::int64_t windows_covered(Seconds interval, std::optional<Seconds> startup) {
    if (!startup) return 1;
    const double more =
        std::min(std::ceil(*startup / interval), static_cast<double>(windows_covered_most - 1));
    return 1 + static_cast<std::int64_t>(more);
}

Seconds forecast_span(const PlannerConfig& c, std::optional<Seconds> startup) {
    if (c.follows_dynamo()) startup.reset();
    const Seconds interval = c.throughput_adjustment_interval;
    return static_cast<double>(windows_covered(interval, startup)) * interval;
}

}  // namespace dynaplan::plan
