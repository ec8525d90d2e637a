// Fits the shadow to the real fleet: the shadow of the replicas that were ready must miss as often as they
// did.
#pragma once

#include "backtest/series.hpp"

namespace dynaplan::backtest {

struct Calibration {
    double load_factor = 1.0;
    double incurable = 0.0;  // the share of requests that miss on any fleet, such as very long prompts
};

[[nodiscard]] Calibration calibrate(const Series&);

}  // namespace dynaplan::backtest
