// Stands in for the load history of an hour that has only its record in the ledger: an old one, or one of an
// earlier release.
#pragma once

#include "backtest/series.hpp"
#include "ledger/usage.hpp"

namespace dynaplan::estimate {

// The hour's levels of need become one rise and one fall, which is the easiest course for an HPA. Adds
// nothing if the need of a role is unknown for a part of the hour.
void add_coarse_points(const ledger::Hour&, const backtest::Terms& limits, std::size_t count,
                       backtest::Series&);

}  // namespace dynaplan::estimate
