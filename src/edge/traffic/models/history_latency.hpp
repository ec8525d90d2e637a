// Reads a latency histogram of one role from Prometheus: what it usually delivers, and how many requests
// exceeded a target in each step.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <vector>

#include "traffic/history_metrics.hpp"
#include "wire/metrics/engine_history.hpp"

namespace dynaplan::traffic {

struct LatencyQuery {
    std::vector<std::string> histograms;  // the first that has data counts
    Role role = Role::decode;
    std::optional<double> target_s{};  // empty: the latency that is delivered
    double late_share = 0.0;           // of the requests may exceed that one
};

// Adds the late requests to `steps`, which has an entry for each point of the grid.
Result<wire::LatencyTarget> read_history_latency(RangeClient&, const HistoryMetrics&, const TimeGrid&,
                                                 const LatencyQuery&, std::span<wire::EngineStep> steps);

}  // namespace dynaplan::traffic
