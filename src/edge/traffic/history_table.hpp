// Reads request counts and mean lengths per step from Prometheus. Blocks until all queries have finished.
#pragma once

#include <optional>
#include <vector>

#include "traffic/history_fleet.hpp"
#include "traffic/history_metrics.hpp"

namespace dynaplan::traffic {

struct HistoryTable {
    static constexpr std::int64_t max_rows = 200'000;
    using Column = std::vector<std::optional<double>>;  // one entry per point of the grid; empty if unknown

    HistoryMetrics metrics{};
    TimeGrid grid{};
    Column requests{};
    Column isl{};
    Column osl{};
    HistoryFleet fleet{};
};

// With its grid, and without columns.
Result<HistoryTable> empty_history_table(HistoryMetrics metrics, const HistoryQuery& query);
Result<HistoryTable> read_history_table(RangeServer server, const HistoryQuery& query);

}  // namespace dynaplan::traffic
