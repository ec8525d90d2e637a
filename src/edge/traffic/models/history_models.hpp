// Finds the models that a Prometheus server has metrics of.
#pragma once

#include <string>
#include <vector>

#include "traffic/history_metrics.hpp"
#include "traffic/models/engine_fleets.hpp"

namespace dynaplan::traffic {

// The grid of the pages' rates.
[[nodiscard]] TimeGrid survey_grid(const wire::HistoryPeriod&);

// A range selector that excludes its left end in Prometheus 2, as it does in Prometheus 3.
[[nodiscard]] std::string range_of(const std::string& metric, const std::string& matchers,
                                   std::int64_t seconds);

// In order of their names. Uses the period and the matchers of the query. `replica_label` is as for
// find_fleets().
Result<std::vector<HistoryModel>> list_history_models(RangeClient&, const HistoryQuery&,
                                                      const std::string& replica_label);

}  // namespace dynaplan::traffic
