// Reads the replicas, the work and the late requests of one model from Prometheus. Blocks.
#pragma once

#include <optional>

#include "traffic/history_metrics.hpp"
#include "wire/metrics/engine_history.hpp"

namespace dynaplan::traffic {

struct EngineTargets {
    std::optional<double> ttft_s{};  // empty: the latency that the engines deliver
    std::optional<double> itl_s{};
    double error_budget = 0.01;
};

// The matchers of the query must select one model.
Result<wire::EngineHistory> read_engine_history(RangeClient&, HistoryQuery, const EngineTargets&);

}  // namespace dynaplan::traffic
