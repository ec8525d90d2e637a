// What the metrics in a Prometheus server tell of the engines that served a period's traffic.
#pragma once

#include <optional>
#include <vector>

#include "core/pass_totals.hpp"
#include "core/result.hpp"
#include "core/role.hpp"

namespace dynaplan::traffic {

class RangeClient;
struct HistoryMetrics;
struct HistoryQuery;
struct HistoryTable;

// A member is empty if the metrics do not tell.
struct HistoryFleet {
    std::optional<Mode> mode{};
    std::optional<double> hit_rate{};  // of the prefix cache, over the period
    std::optional<double> startup_s{};
    std::vector<PassTotals> passes{};  // for each step, one typical pass of a prompt and one of an answer
};

// Fills in the startup time of `table.fleet`: the median over the period, from kube-state-metrics or else
// from the only planner in this Prometheus.
Result<void> read_history_startup(RangeClient& client, const HistoryMetrics& m, HistoryTable& table);

// Fills in all of `table.fleet` but the hit rate. The hit rate and the columns must have been read.
Result<void> read_history_fleet(RangeClient& client, HistoryQuery query, HistoryTable& table);

}  // namespace dynaplan::traffic
