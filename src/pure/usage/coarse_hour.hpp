// Stands in for the load history of an hour that has only its record in the ledger: an old one, or one of an
// earlier release.
#pragma once

#include "backtest/series.hpp"
#include "usage/usage.hpp"

namespace dynaplan::usage {

// The hour's levels of need become one rise and one fall, which is the easiest course for an HPA. Adds
// nothing if the need of a role is unknown for a part of the hour.
void add_coarse_points(const Hour&, const backtest::Terms& limits, std::size_t count, backtest::Series&);

}  // namespace dynaplan::usage
