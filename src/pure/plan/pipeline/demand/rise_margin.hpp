// After rises that the forecast missed, keeps room for the next one.
#pragma once

#include <optional>
#include <utility>
#include <vector>

#include "plan/pipeline/demand/load_series.hpp"
#include "plan/pipeline/demand/role_tick.hpp"

namespace dynaplan::plan::pipeline {

struct RiseMargin {
    // Takes one step of the series, and the forecast that is made now for `horizon_s` later. While
    // `retrying`, a further rise says nothing about the clients' demand.
    void score(const LoadSeries&, double next_forecast, double horizon_s, bool retrying, const RoleTick&,
               const PlannerConfig&);
    void scale(double factor);
    // Past errors are no evidence of a load higher than any seen.
    [[nodiscard]] double covered(double load) const { return std::min(load * (1.0 + share), peak); }

    std::vector<double> forecasts;                  // whose time has not come, oldest first
    std::vector<std::pair<double, double>> errors;  // each with the load at its time
    double share = 0.0;                             // their quantile, as a share of the forecast
    double peak = 0.0;                              // the highest load among the errors
};

}  // namespace dynaplan::plan::pipeline
