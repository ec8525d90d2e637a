// Room for an ordinary rise of the load while a replica starts. The load is assumed to drift like a random
// walk, unless it comes from paced clients.
#pragma once

#include "plan/pipeline/demand/role_tick.hpp"

namespace dynaplan::plan::pipeline {

// As a share of the load. `randomness` is 0 for evenly paced arrivals, and 1 for random ones.
inline double drift_margin(double horizon_s, double randomness, const RoleTick& tick) {
    constexpr double drift_share = 0.1;      // an ordinary rise within level_window_s
    constexpr double max_drift_share = 0.5;  // a larger rise is a jump, which no margin should pay for
    const double drift = drift_share * std::sqrt(horizon_s / level_window_s) * randomness;
    return std::min(tick.caution * tick.gain * drift, max_drift_share);
}

}  // namespace dynaplan::plan::pipeline
