// The forecasts of the default policy, for a load that is known only in steps of a minute or more.
#pragma once

#include <algorithm>

#include "backtest/candidates.hpp"
#include "forecast/load/drift.hpp"
#include "forecast/load/load_series.hpp"

namespace dynaplan::backtest {

class ShadowForecasts {
public:
    explicit ShadowForecasts(double seconds_per_step) : recent_{seconds_per_step} {}

    // Nothing is known of this time, which followed a load of `level`.
    void skip(double level, double seconds) { patterns_.add(level, level, seconds); }
    // The next load does not continue the last one.
    void interrupt() { recent_.clear(); }

    // Also sets the dead band, which follows from the load.
    [[nodiscard]] forecast::Forecasts add(double level, double seconds, Conditions& conditions) {
        recent_.add(level);
        patterns_.add(level, level, seconds);
        conditions.dead_band = dead_band(level, recent_.swing(1.0));
        const double trend =
            std::clamp(recent_.ahead(conditions.startup_s), level, forecast::plausible(level));
        return patterns_.forecasts(level, trend, conditions.startup_s);
    }

private:
    forecast::LoadSeries recent_;
    forecast::Patterns patterns_;
};

}  // namespace dynaplan::backtest
