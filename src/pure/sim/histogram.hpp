// Fills the latency histograms that a simulated source reports.
#pragma once

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <utility>
#include <vector>

#include "core/evidence.hpp"
#include "core/units.hpp"

namespace dynaplan::sim {

// The bounds must rise. A last bucket without a bound is added.
inline LatencyHistogram empty_histogram(std::vector<double> up_to_ms) {
    up_to_ms.push_back(HUGE_VAL);
    std::vector<double> counts(up_to_ms.size());
    return {std::move(up_to_ms), std::move(counts), 0.0};
}

inline void observe(LatencyHistogram& histogram, Millis latency, double count = 1.0) {
    const auto bound = std::ranges::lower_bound(histogram.up_to_ms, latency.count());
    histogram.counts[static_cast<std::size_t>(bound - histogram.up_to_ms.begin())] += count;
    histogram.sum_ms += count * latency.count();
}

}  // namespace dynaplan::sim
