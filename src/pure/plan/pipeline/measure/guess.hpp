// How far a role may grow on a guess, which is an order for work that the engines have not shown.
#pragma once

#include "core/units.hpp"

namespace dynaplan::plan::pipeline {

// Of the measured replicas. A step of this size is taken where nothing shows how much is missing.
inline constexpr double blind_step_share = 0.5;
// On the work served. A count of requests beyond this is a flood, or the retries of the same requests.
inline constexpr double flood_factor = 4.0;

// One guess at most doubles what has been measured, in replicas or as a load.
template <class Amount>
[[nodiscard]] Amount most_on_a_guess(Amount measured) {
    return measured + measured;
}

}  // namespace dynaplan::plan::pipeline
