// Prometheus as `preset: dynaplan` asks it (specification, traffic and profiles 1.7 and 8; cases A01 to A04):
// - the matchers stand in the query, so that a shared Prometheus reads only what is ours;
// - requests are counted as they start; where a frontend only counts finished ones, these, and it is said;
// - means are weighted by requests: all tokens of the window over all requests;
// - what cannot be read is unknown, a count of 0 is idle, and neither is the other.
//
// Means that no request of the window has told (none finished, in a long overload) are those of the last
// window that had them. `increase()` extrapolates to the window's ends, and does not see the first sample of
// a series that is born in the window.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "traffic/query_plan.hpp"
#include "traffic/series_selector.hpp"

namespace dynaplan::traffic {

// The engine's own metrics tell how speculation fares.
struct EngineMetrics {
    enum class Engine : std::uint8_t { vllm, sglang, trtllm };
    Engine engine{};
    std::vector<std::string> components;  // of the workers that decode: "backend"
};

struct WeightedSettings {
    MetricsOf of{};
    SeriesSelector::Wanted series;
    // Prometheus needs several samples in a range. A shorter window (a fleet at zero asks for a few seconds)
    // is answered with its share of this one.
    Seconds range_min{0.0};
    std::int64_t self_check_windows = 3;
    std::optional<EngineMetrics> engines;  // none: the accept length is not asked for
    bool disaggregated = false;
};

std::unique_ptr<QueryPlan> weighted_queries(WeightedSettings settings);

}  // namespace dynaplan::traffic
