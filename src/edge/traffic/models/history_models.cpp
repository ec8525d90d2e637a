#include "traffic/models/history_models.hpp"

#include <algorithm>
#include <set>

#include "core/text.hpp"
#include "traffic/series_selector.hpp"

namespace dynaplan::traffic {

std::string HistoryModel::selector(const std::string& matchers) const {
    return (matchers.empty() ? "" : matchers + ",") + "model_name=" + promql_quoted(name) +
           ",namespace=" + promql_quoted(name_space) + ",cluster=" + promql_quoted(cluster);
}

Result<std::vector<HistoryModel>> list_history_models(RangeClient& client, const HistoryQuery& query) {
    constexpr std::int64_t survey_s = 3600;
    const std::int64_t length = query.period.end - query.period.start;
    const std::int64_t points = (length + survey_s - 1) / survey_s;
    const TimeGrid grid{query.period.end - points * (length / points), length / points, points};
    std::set<HistoryModel> found;
    std::set<std::string> asked;
    for (const RequestCounters& counters : known_request_counters()) {
        if (!asked.insert(counters.requests).second) continue;
        const char* label = counters.engine ? "model_name" : "model";
        const auto done = client.range(
            std::string{"count by(cluster,namespace,"} + label + ")(last_over_time(" + counters.requests +
                "{" + query.matchers + "}[" + std::to_string(grid.step) + "s]))",
            grid, [&](const wire::MetricLabels& labels, std::size_t, double) {
                found.insert({std::string{wire::label(labels, label)},
                              std::string{wire::label(labels, "namespace")},
                              std::string{wire::label(labels, "cluster")}, counters.engine});
            });
        if (!done) return tl::unexpected{done.error()};
    }
    // A frontend writes the name in lower case, and can run in another namespace.
    std::set<std::string> with_engines;
    for (const HistoryModel& model : found) {
        if (model.has_engines) with_engines.insert(ascii_lower(model.name));
    }
    std::vector<HistoryModel> models{found.begin(), found.end()};
    std::erase_if(models, [&](const HistoryModel& model) {
        return !model.has_engines && with_engines.contains(ascii_lower(model.name));
    });
    return models;
}

}  // namespace dynaplan::traffic
