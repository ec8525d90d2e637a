#include "traffic/history_table.hpp"

#include <algorithm>
#include <cmath>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "wire/base/json_nearest.hpp"

namespace dynaplan::traffic {

namespace {

Result<void> read_history_column(RangeClient& client, const std::string& promql, const TimeGrid& grid,
                                 HistoryTable::Column& column) {
    column.resize(static_cast<std::size_t>(grid.points));
    return client.range(promql, grid, [&](const wire::MetricLabels&, std::size_t point, double value) {
        // Rounding removes the floating-point error of rate().
        if (value >= 0.0 && value <= 1e9) column[point] = std::round(value * 1e6) / 1e6;
    });
}

// A target whose counter advanced while it had no samples was serving requests that the sum lacks. A target
// that was removed never returns, or returns with a lower counter.
Result<void> mark_unscraped_targets(RangeClient& client, HistoryTable& table) {
    const HistoryMetrics& m = table.metrics;
    std::vector<double> missed(table.requests.size());
    std::map<wire::MetricLabels, std::pair<std::size_t, double>> last_seen;
    auto done = client.range(
        "sum by(instance,pod)(" + m.counted_once("last_over_time", m.counters.requests, table.grid.step) +
            ")",
        table.grid, [&](const wire::MetricLabels& target, std::size_t point, double count) {
            auto& last = last_seen.try_emplace(target, point, count).first->second;
            if (point > last.first + 1 && count > last.second) {
                const double per_step = (count - last.second) / static_cast<double>(point - last.first);
                for (std::size_t i = last.first; i <= point; ++i) missed[i] += per_step;
            }
            last = {point, count};
        });
    constexpr double tolerated_share = 0.05;
    for (std::size_t i = 0; i < missed.size(); ++i) {
        if (missed[i] > std::max(tolerated_share * table.requests[i].value_or(0.0), 0.5))
            table.requests[i].reset();
    }
    return done;
}

// A target that stays down may have served requests, or may have been stopped without leaving the target
// list.
Result<void> warn_of_down_targets(RangeClient& client, HistoryTable& table) {
    constexpr std::int64_t down_s = 300;
    HistoryMetrics& m = table.metrics;
    const TimeGrid grid{table.grid.start, down_s, table.grid.points * table.grid.step / down_s};
    if (grid.points == 0) return {};
    std::set<std::string> down;
    auto done = client.range("count by(instance)(up==0 and on(job,instance)(count_over_time(" +
                                 m.window(m.counters.requests, 2 * down_s + 1) + ") unless count_over_time(" +
                                 m.window(m.counters.requests, down_s) + ")))",
                             grid, [&](const wire::MetricLabels& target, std::size_t, double) {
                                 down.emplace(wire::label(target, "instance"));
                             });
    if (!down.empty())
        m.warnings.push_back("Prometheus could not scrape " + std::to_string(down.size()) +
                             (down.size() == 1 ? " target" : " targets") + " for over 5 minutes, such as " +
                             wire::in_quotes(*down.begin()) +
                             "; traffic is too low if one kept serving and was not scraped again");
    return done;
}

Result<void> fill_history_table(RangeClient& client, HistoryTable& table) {
    const HistoryMetrics& m = table.metrics;
    const RequestCounters& c = m.counters;
    // The samples in this range span exactly one step.
    const std::int64_t range = table.grid.step + m.scrape_interval;
    const auto rate = [&](const std::string& counter) {
        return "sum(" + m.counted_once("rate", counter, range) + ")";
    };
    // At the edge of a gap, rate() would count the time without samples as idle.
    const std::int64_t samples = range / m.scrape_interval;
    const std::string requests = rate(c.requests) + "*" + std::to_string(table.grid.step) +
                                 " and max(count_over_time(" + m.window(c.requests, range) +
                                 "))>=" + std::to_string(samples - samples / 10);
    for (const auto& [column, promql] : {std::pair{&table.requests, requests},
                                         {&table.isl, rate(c.input_tokens) + "/" + rate(c.input_count)},
                                         {&table.osl, rate(c.output_tokens) + "/" + rate(c.output_count)}}) {
        if (auto done = read_history_column(client, promql, table.grid, *column); !done) return done;
    }
    if (auto done = warn_of_down_targets(client, table); !done) return done;
    return mark_unscraped_targets(client, table);
}

}  // namespace

Result<HistoryTable> read_history_table(RangeServer server, const HistoryQuery& query) {
    RangeClient client{std::move(server)};
    if (auto connected = client.connect(); !connected) return tl::unexpected{connected.error()};
    auto metrics = detect_history_metrics(client, query);
    if (!metrics) return tl::unexpected{metrics.error()};
    const std::int64_t scrape = metrics->scrape_interval;
    const std::int64_t step = (query.step + scrape - 1) / scrape * scrape;
    const std::int64_t points = (query.period.end - query.period.start) / step;
    if (points == 0) return failure("the period is shorter than one step of " + std::to_string(step) + " s");
    HistoryTable table{.metrics = std::move(*metrics),
                       .grid = {query.period.end - points * step, step, points}};
    if (auto filled = fill_history_table(client, table); !filled) return tl::unexpected{filled.error()};
    table.metrics.warnings.insert(table.metrics.warnings.end(), client.warnings().begin(),
                                  client.warnings().end());
    return table;
}

}  // namespace dynaplan::traffic
