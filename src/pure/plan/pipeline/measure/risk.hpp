// Turns slo_attainment and the percentile targets into the risks that the stages may take.
#pragma once

#include <algorithm>
#include <cmath>

#include "core/config.hpp"
#include "forecast/load/drift.hpp"

namespace dynaplan::plan::pipeline {

using forecast::normal_deviate;

// The share of requests that may miss the target that `percentile` belongs to.
inline double allowed_misses(const std::optional<double>& percentile, const PlannerConfig& config) {
    return 1.0 - percentile.value_or(config.slo_attainment) / 100.0;
}

// The same for the strictest target of a role.
inline double allowed_misses(Role role, const PlannerConfig& config) {
    const double ttft = allowed_misses(config.ttft_percentile, config);
    const double itl = allowed_misses(config.itl_percentile, config);
    if (config.mode == Mode::agg) return std::min(ttft, itl);
    return role == Role::prefill ? ttft : itl;
}

}  // namespace dynaplan::plan::pipeline
