// `dynaplan forecast TRACE`: what each predictor would have been worth on the traffic of the past.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "app/input/prometheus_history.hpp"
#include "core/config.hpp"
#include "wire/trace/request_options.hpp"

namespace dynaplan::app {

inline const std::vector<std::string> tested_predictors{"constant", "kalman", "arima", "prophet"};

struct ForecastOptions {
    std::string trace;
    wire::RequestTraceOptions reader;
    HistoryOptions history;
    std::optional<std::string> config;
    std::string predictor = "all";
    std::string series = "num_req";
    double interval_s = PlannerConfig{}.throughput_adjustment_interval.count();
    std::int64_t horizon = 1;
    double quantile = 0.9;
    bool json = false;
    std::optional<std::string> html;
};

int run_forecast(const ForecastOptions&);

}  // namespace dynaplan::app
