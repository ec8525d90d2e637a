#include "traffic/history_fleet.hpp"

#include <algorithm>
#include <cmath>
#include <string>
#include <utility>

#include "traffic/history_table.hpp"

namespace dynaplan::traffic {

namespace {

// Per second, as a mean over the engines. The rate of a sum of durations is a number of requests.
struct EngineActivity {
    double prompts = 0.0;
    double prefilling = 0.0;
    double tokens = 0.0;
    double decoding = 0.0;
};

Result<std::vector<EngineActivity>> read_activity(RangeClient& client, const HistoryMetrics& m,
                                                  const TimeGrid& grid) {
    const std::string prefix = m.counters.requests.substr(0, m.counters.requests.find_first_of(":_") + 1);
    const auto mean = [&](const std::string& counter, Role role) {
        return "avg(" + m.counted_once("rate", prefix + counter, grid.step + m.scrape_interval, role) + ")";
    };
    const auto itl = [&](const std::string& suffix) {
        return mean("inter_token_latency_seconds" + suffix, Role::decode) + " or " +
               mean("time_per_output_token_seconds" + suffix, Role::decode);
    };
    // SGLang has no prefill time.
    const std::string prefilling = mean("request_prefill_time_seconds_sum", Role::prefill) + " or " +
                                   mean("time_to_first_token_seconds_sum", Role::prefill) + "-" +
                                   mean("queue_time_seconds_sum", Role::prefill);
    std::vector<EngineActivity> steps(static_cast<std::size_t>(grid.points));
    for (const auto& query :
         {std::pair{&EngineActivity::prefilling, prefilling},
          {&EngineActivity::prompts, mean("time_to_first_token_seconds_count", Role::prefill)},
          {&EngineActivity::tokens, itl("_count")},
          {&EngineActivity::decoding, itl("_sum")}}) {
        const auto done = client.range(query.second, grid, [&](const auto&, std::size_t i, double value) {
            if (value > 0.0 && value < 1e9) steps[i].*query.first = value;
        });
        if (!done) return tl::unexpected{done.error()};
    }
    return steps;
}

// With Poisson arrivals, a request finds the mean number of others in its pass. It shares its prefill only
// with the prompts that arrived during the previous pass, which is short unless that had prompts too.
// So if p prompts are in prefill on average, a pass with prompts has n of them, where n - 1 = p * p / n.
std::vector<PassTotals> typical_passes(const std::vector<EngineActivity>& steps, const HistoryTable& table) {
    const double mixed = table.fleet.mode == Mode::agg ? 1.0 : 0.0;
    std::vector<PassTotals> passes;
    std::vector<double> batches;
    for (std::size_t i = 0; i < steps.size(); ++i) {
        const EngineActivity& a = steps[i];
        const double isl = table.isl[i].value_or(0.0);
        if (std::min({a.prompts, a.prefilling, a.tokens, a.decoding, isl}) <= 0.0) continue;
        const double computed = isl * std::max(1.0 - table.fleet.hit_rate.value_or(0.0), 0.0);
        const double context = isl + table.osl[i].value_or(0.0) / 2.0;
        const auto add = [&](double seconds, double prompts, double batch) {
            passes.push_back({1.0, seconds, prompts, prompts * computed, 0.0, batch, batch * context});
        };
        const double itl = a.decoding / a.tokens;
        add(itl, mixed * a.prompts * itl, batches.emplace_back(1.0 + a.decoding));
        add(a.prefilling / a.prompts, 0.5 + std::hypot(0.5, a.prefilling), mixed * a.decoding);
    }
    // Under a steady load, the fixed cost of a pass cannot be told from the cost of its batch.
    std::ranges::sort(batches);
    const std::size_t tail = batches.size() / 20;
    if (batches.empty() || batches[batches.size() - 1 - tail] < 2.0 * batches[tail]) return {};
    return passes;
}

}  // namespace

Result<void> read_history_startup(RangeClient& client, const HistoryMetrics& m, HistoryTable& table) {
    const std::int64_t points = std::min<std::int64_t>(table.grid.points, 48);
    const TimeGrid grid{table.grid.start, table.grid.points * table.grid.step / points, points};
    const std::string pods =
        "quantile(0.5,(max by(namespace,pod)(kube_pod_status_ready_time)-max "
        "by(namespace,pod)(kube_pod_created))"
        " and on(namespace,pod)" +
        m.counters.requests + "{" + m.matchers + "})";
    const std::string planner =
        "max(dynaplan_startup_seconds) and count(count without(role)(dynaplan_startup_seconds))==1";
    for (const auto& [metric, promql] :
         {std::pair{"kube_pod_status_ready_time", pods}, {"dynaplan_startup_seconds", planner}}) {
        std::vector<double> times;
        auto done = client.range(promql, grid, [&](const auto&, std::size_t, double seconds) {
            // A pod that became ready again after a fault reports its whole age.
            if (seconds > 0.0 && seconds <= 3600.0) times.push_back(seconds);
        });
        if (!done) return done;
        if (times.empty()) continue;
        std::ranges::sort(times);
        table.fleet.startup_s = times[times.size() / 2];
        table.metrics.assumptions.push_back(std::string{"startup time from "} + metric);
        break;
    }
    return {};
}

Result<void> read_history_fleet(RangeClient& client, HistoryQuery query, HistoryTable& table) {
    query.engines_only = true;
    const auto engines =
        table.metrics.counters.engine ? table.metrics : detect_history_metrics(client, query);
    if (!engines) return {};  // only the frontend is scraped or selected
    table.fleet.mode = engines->disaggregated ? Mode::disagg : Mode::agg;
    if (!engines->has_labelled_roles) {  // else the matchers exclude the prefill engines
        const auto steps = read_activity(client, *engines, table.grid);
        if (!steps) return tl::unexpected{steps.error()};
        table.fleet.passes = typical_passes(*steps, table);
    }
    return read_history_startup(client, *engines, table);
}

}  // namespace dynaplan::traffic
