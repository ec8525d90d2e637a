#include "traffic/models/history_latency.hpp"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <map>
#include <set>

#include "traffic/series_selector.hpp"

namespace dynaplan::traffic {

namespace {

// Requests per second within each bound, in windows that are spread over the period.
struct SampledBuckets {
    std::map<std::size_t, std::map<double, double>> windows;
    std::map<double, std::set<std::string>> labels;  // versions of Prometheus write one bound differently
};

// Shares need no correction for series that are scraped twice.
std::string rate_of_role(const HistoryMetrics& m, const std::string& series, const std::string& matcher,
                         std::int64_t seconds, Role role) {
    HistoryMetrics narrowed = m;
    narrowed.matchers += matcher;
    std::string rate = "rate(" + narrowed.window(series, seconds) + ")";
    if (!m.has_unlabelled_prefill) return rate;
    return rate + " and on(instance)(" +
           m.counted_once("last_over_time", m.counters.requests, seconds, role) + ")";
}

Result<SampledBuckets> sample_buckets(RangeClient& client, const HistoryMetrics& m, const TimeGrid& grid,
                                      const std::string& histogram, Role role) {
    constexpr std::int64_t most_windows = 157;  // a prime, so that they fall on all times of the day
    constexpr std::int64_t longest_window_s = 600;
    const std::int64_t windows = std::min(grid.points, most_windows);
    const TimeGrid sparse{grid.start, grid.points * grid.step / windows, windows};
    const std::int64_t window_s =
        std::max(grid.step, std::min(sparse.step, longest_window_s)) + m.scrape_interval;
    SampledBuckets sampled;
    const auto done =
        client.range("sum by(le)(" + rate_of_role(m, histogram + "_bucket", "", window_s, role) + ")", sparse,
                     [&](const wire::MetricLabels& labels, std::size_t window, double rate) {
                         const std::string text{wire::label(labels, "le")};
                         double bound = text == "+Inf" ? HUGE_VAL : 0.0;
                         std::from_chars(text.data(), text.data() + text.size(), bound);
                         if (!(bound > 0.0 && rate >= 0.0 && std::isfinite(rate))) return;
                         sampled.windows[window][bound] += rate;
                         if (std::isfinite(bound)) sampled.labels[bound].insert(text);
                     });
    if (!done) return tl::unexpected{done.error()};
    return sampled;
}

// An incident is not what a model usually delivers, so the worst windows are left out.
double share_above(const SampledBuckets& sampled, double bound) {
    constexpr std::size_t one_in = 20;
    std::vector<std::pair<double, double>> windows;  // the share above, and the requests
    for (const auto& [index, buckets] : sampled.windows) {
        const double all = buckets.rbegin()->second;
        const auto beyond = buckets.upper_bound(bound);
        const double within = beyond == buckets.begin() ? 0.0 : std::prev(beyond)->second;
        if (all > 0.0) windows.emplace_back(1.0 - within / all, all);
    }
    std::ranges::sort(windows);
    windows.resize(windows.size() - windows.size() / one_in);
    double above = 0.0;
    double requests = 0.0;
    for (const auto& [share, all] : windows) {
        above += share * all;
        requests += all;
    }
    return requests > 0.0 ? above / requests : 1.0;
}

double delivered_bound(const SampledBuckets& sampled, double late_share) {
    const auto found = std::ranges::find_if(
        sampled.labels, [&](const auto& bound) { return share_above(sampled, bound.first) <= late_share; });
    return (found != sampled.labels.end() ? *found : *sampled.labels.rbegin()).first;
}

// The bounds around the target, each with its weight. Requests thin out within a bucket, so this errs
// towards more late ones.
std::map<double, double> bounds_around(const SampledBuckets& sampled, double target) {
    constexpr double rounding = 1e-9;
    const auto high = sampled.labels.lower_bound(target - rounding);
    if (high == sampled.labels.end()) return {{sampled.labels.rbegin()->first, 1.0}};
    if (high->first <= target + rounding) return {{high->first, 1.0}};
    if (high == sampled.labels.begin()) return {{high->first, target / high->first}};
    const double low = std::prev(high)->first;
    const double weight = std::log(target / low) / std::log(high->first / low);
    return {{low, 1.0 - weight}, {high->first, weight}};
}

Result<void> add_late(RangeClient& client, const HistoryMetrics& m, const TimeGrid& grid,
                      const std::string& histogram, Role role, const SampledBuckets& sampled, double target,
                      std::span<wire::EngineStep> steps) {
    const std::int64_t window_s = grid.step + m.scrape_interval;
    std::string within;
    for (const auto& [bound, weight] : bounds_around(sampled, target)) {
        std::string spellings;
        for (const std::string& text : sampled.labels.at(bound))
            spellings.append(spellings.empty() ? "" : "|").append(promql_expression(text));
        constexpr double parts = 1000.0;
        within.append(within.empty() ? "" : "+")
            .append(std::to_string(std::llround(parts * weight)))
            .append("/1000*sum(");
        within
            .append(
                rate_of_role(m, histogram + "_bucket", ",le=~" + promql_quoted(spellings), window_s, role))
            .append(")");
    }
    return client.range(
        "(" + within + ")/sum(" + rate_of_role(m, histogram + "_count", "", window_s, role) + ")", grid,
        [&](const wire::MetricLabels&, std::size_t point, double share) {
            if (!std::isfinite(share)) return;
            std::optional<double>& late = steps[point].late;
            late = 1.0 - (1.0 - late.value_or(0.0)) * std::clamp(share, 0.0, 1.0);
        });
}

}  // namespace

Result<wire::LatencyTarget> read_history_latency(RangeClient& client, const HistoryMetrics& m,
                                                 const TimeGrid& grid, const LatencyQuery& query,
                                                 std::span<wire::EngineStep> steps) {
    for (const std::string& histogram : query.histograms) {
        const auto sampled = sample_buckets(client, m, grid, histogram, query.role);
        if (!sampled) return tl::unexpected{sampled.error()};
        if (sampled->labels.empty()) continue;
        const double delivered = delivered_bound(*sampled, query.late_share);
        const double target = query.target_s.value_or(delivered);
        if (auto added = add_late(client, m, grid, histogram, query.role, *sampled, target, steps); !added)
            return tl::unexpected{added.error()};
        return wire::LatencyTarget{target, delivered};
    }
    return wire::LatencyTarget{};
}

}  // namespace dynaplan::traffic
