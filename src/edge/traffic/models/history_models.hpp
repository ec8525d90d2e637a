// Finds the models that a Prometheus server has metrics of.
#pragma once

#include <string>
#include <vector>

#include "traffic/history_metrics.hpp"

namespace dynaplan::traffic {

struct HistoryModel {
    std::string name;
    std::string name_space;
    std::string cluster;
    bool has_engines = true;  // otherwise only a Dynamo frontend reports it

    // Selects this model's engines, among those of `matchers`.
    [[nodiscard]] std::string selector(const std::string& matchers) const;
    auto operator<=>(const HistoryModel&) const = default;
};

// In order of their names. Uses the period and the matchers of the query.
Result<std::vector<HistoryModel>> list_history_models(RangeClient&, const HistoryQuery&);

}  // namespace dynaplan::traffic
