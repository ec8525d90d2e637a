// What `dynaplan forecast` shows in a browser: the traffic that came, beside what each predictor had said.
// The page is that of the report, with a script of its own (observe/page/forecast.js).
#pragma once

#include <string>
#include <vector>

#include "forecast/backtest.hpp"

namespace dynaplan::app {

// One predictor on one trace.
struct ForecastTrial {
    std::string predictor;
    forecast::BacktestScore score;
    double ms_per_forecast = 0.0;
    std::string reason;                          // at the end: who forecasts, where several share the work
    std::vector<forecast::Backtest::Told> told;  // where a page is wanted
};

struct ForecastPageTitle {
    const std::vector<double>& values;
    double interval_s = 0.0;
    double quantile = 0.0;
    std::string about;
    std::string unit;
};

std::string forecast_page(const ForecastPageTitle&, const std::vector<ForecastTrial>&);

}  // namespace dynaplan::app
