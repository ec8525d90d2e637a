// How far a load usually moves, for the time before its own history says more.
#pragma once

#include <algorithm>
#include <cmath>

#include "forecast/load/scales.hpp"

namespace dynaplan::forecast {

// The standard normal deviate that is exceeded with this probability (Tukey's lambda approximation).
inline double normal_deviate(double tail) {
    constexpr double scale = 4.91;
    constexpr double lambda = 0.14;
    return std::max(0.0, scale * (std::pow(1.0 - tail, lambda) - std::pow(tail, lambda)));
}

// The mean distance of the load from what it was `seconds` earlier, as a share of it. This is a random walk.
inline double usual_drift(double seconds) {
    constexpr double drift_share = 0.05;  // within level_window_s, as production traffic does
    return drift_share * std::sqrt(seconds / level_window_s);
}

// The drifts that a margin covers if this share of the requests may miss.
inline double usual_gain(double error_budget) {
    constexpr double margin_share = 0.65;  // the scale-down window and the headroom cover the rest
    return margin_share * normal_deviate(error_budget);
}

// Bounds every extrapolation. Retries, and batches that fill slowly after a jump, look like a steep trend.
inline double plausible(double load) {
    constexpr double rise_factor = 1.5;
    constexpr double small_rise_factor = 4.0;  // instead, while that adds only `small_rise` engines
    constexpr double small_rise = 3.0;
    return std::max(rise_factor * load, std::min(small_rise_factor * load, load + small_rise));
}

}  // namespace dynaplan::forecast
