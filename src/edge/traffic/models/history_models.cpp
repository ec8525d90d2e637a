#include "traffic/models/history_models.hpp"

#include <algorithm>
#include <set>

#include "core/text.hpp"

namespace dynaplan::traffic {

namespace {

using PagesByLabels = std::map<wire::MetricLabels, HistoryPage>;

// A page can have several counters of its requests. A later one adds only the times that the others lack.
Result<void> add_pages(RangeClient& client, const HistoryQuery& query, const RequestCounters& counters,
                       PagesByLabels& pages) {
    const TimeGrid grid = survey_grid(query.period);
    const auto read = [&](const std::string& counter, const auto& add) {
        return client.series("rate(" + range_of(counter, query.matchers, grid.step) + ")", grid, add);
    };
    std::map<wire::MetricLabels, std::map<std::pair<std::string, std::size_t>, double>> parts;
    auto done = read(counters.requests, [&](const wire::MetricLabels& labels, const GridPoints& points) {
        const std::string rank = values_of(labels, LabelMeaning::rank);
        const std::string part = rank + '\n' + values_of(labels, LabelMeaning::part);
        pages[page_labels(labels)].ranks.insert(rank);
        auto& own = parts[page_labels(labels)];
        for (const auto& [point, rate] : points) own[{part, point}] = std::max(rate, 0.0);
    });
    std::set<wire::MetricLabels> added;
    for (const auto& [labels, rates] : parts) {
        HistoryPage& page = pages[labels];
        std::map<std::size_t, double> sums;
        for (const auto& [key, rate] : rates) sums[key.second] += rate;
        const std::size_t before = page.rates.size();
        page.rates.merge(sums);
        if (page.rates.size() == before) continue;
        page.counters.insert(counters.requests);
        added.insert(labels);
    }
    if (!done || added.empty()) return done;
    return read(counters.output_tokens, [&](const wire::MetricLabels& labels, const GridPoints& points) {
        if (!added.contains(page_labels(labels))) return;
        double& sum = pages[page_labels(labels)].output_tokens;
        for (const auto& [point, rate] : points) sum += rate;
    });
}

// A frontend writes the name in lower case, and can run in another namespace.
Result<void> add_frontend_models(RangeClient& client, const HistoryQuery& query, const std::string& counter,
                                 std::vector<HistoryModel>& models) {
    const TimeGrid grid = survey_grid(query.period);
    return client.series("count by(cluster,namespace,model)(last_over_time(" +
                             range_of(counter, query.matchers, grid.step) + "))",
                         grid, [&](const wire::MetricLabels& labels, const GridPoints&) {
                             const std::string name{wire::label(labels, "model")};
                             if (std::ranges::none_of(models, [&](const HistoryModel& m) {
                                     return ascii_lower(m.name) == ascii_lower(name);
                                 }))
                                 models.push_back({name, std::string{wire::label(labels, "namespace")},
                                                   std::string{wire::label(labels, "cluster")}});
                         });
}

}  // namespace

TimeGrid survey_grid(const wire::HistoryPeriod& period) {
    constexpr std::int64_t survey_s = 3600;
    const std::int64_t length = period.end - period.start;
    const std::int64_t points = (length + survey_s - 1) / survey_s;
    return {period.end - points * (length / points), length / points, points};
}

std::string range_of(const std::string& metric, const std::string& matchers, std::int64_t seconds) {
    return HistoryMetrics{.matchers = matchers}.window(metric, seconds);
}

Result<std::vector<HistoryModel>> list_history_models(RangeClient& client, const HistoryQuery& query,
                                                      const std::string& replica_label) {
    PagesByLabels by_labels;
    for (const RequestCounters& counters : known_request_counters()) {
        if (!counters.engine) continue;
        if (auto done = add_pages(client, query, counters, by_labels); !done)
            return tl::unexpected{done.error()};
    }
    std::vector<HistoryPage> pages;
    for (auto& [labels, page] : by_labels) {
        page.labels = labels;
        if (!page.rates.empty()) pages.push_back(std::move(page));
    }
    std::vector<HistoryModel> models = find_fleets(std::move(pages), replica_label);
    for (const RequestCounters& counters : known_request_counters()) {
        if (counters.engine) continue;
        if (auto done = add_frontend_models(client, query, counters.requests, models); !done)
            return tl::unexpected{done.error()};
    }
    std::ranges::stable_sort(models, {}, &HistoryModel::name);
    return models;
}

}  // namespace dynaplan::traffic
