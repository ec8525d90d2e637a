#include "traffic/models/history_engines.hpp"

#include <algorithm>
#include <utility>

#include "traffic/history_table.hpp"
#include "traffic/models/history_latency.hpp"

namespace dynaplan::traffic {

namespace {

using wire::EngineStep;

// The metrics of the model select its decode engines if a label tells the roles apart.
HistoryMetrics metrics_of_role(HistoryMetrics m, const std::string& matchers, Role role) {
    if (role == Role::prefill && m.has_labelled_roles) m.matchers = matchers + R"(,engine_type="prefill")";
    return m;
}

std::string prefix_of_engine(const HistoryMetrics& m) {
    return m.counters.requests.substr(0, m.counters.requests.find_first_of(":_") + 1);
}

Result<std::vector<EngineStep>> read_work(RangeClient& client, const HistoryMetrics& m, const TimeGrid& grid,
                                          Role role, bool with_cache) {
    const std::string prefix = prefix_of_engine(m);
    const auto rate = [&](const std::string& counter) {
        return "sum(" + m.counted_once("rate", counter, grid.step + m.scrape_interval, role) + ")";
    };
    const auto itl = [&](const char* suffix) {
        return rate(prefix + "inter_token_latency_seconds" + suffix) + " or " +
               rate(prefix + "time_per_output_token_seconds" + suffix);
    };
    // One scrape may fail without a replica going missing.
    const std::string targets =
        m.counted_once("last_over_time", m.counters.requests, 2 * m.scrape_interval, role);
    const auto mean = [&](const std::vector<const char*>& gauges) {
        std::string promql;
        for (const char* gauge : gauges) {
            promql.append(promql.empty() ? "avg(" : " or avg(")
                .append(prefix)
                .append(gauge)
                .append("{")
                .append(m.matchers);
            promql.append(m.has_unlabelled_prefill ? "} and on(instance)(" + targets + "))" : "})");
        }
        return promql;
    };
    std::vector<std::pair<double EngineStep::*, std::string>> columns{
        {&EngineStep::replicas, "count(" + targets + ")"},
        {&EngineStep::requests, rate(m.counters.requests)},
        {&EngineStep::waiting, mean({"num_requests_waiting", "num_queue_reqs"})}};
    if (role == Role::prefill || !m.disaggregated)
        columns.emplace_back(&EngineStep::prompt_tokens, "(" + rate(prefix + "prompt_tokens_total") + " or " +
                                                             rate(m.counters.input_tokens) + ")-(" +
                                                             rate(m.counters.cache_hits) + " or vector(0))");
    if (role == Role::decode) {
        columns.emplace_back(&EngineStep::output_tokens, itl("_count"));
        columns.emplace_back(&EngineStep::decoding, itl("_sum"));
    }
    if (with_cache)
        columns.emplace_back(&EngineStep::kv_share,
                             mean({"kv_cache_usage_perc", "gpu_cache_usage_perc", "token_usage"}));

    std::vector<EngineStep> steps(static_cast<std::size_t>(grid.points));
    const auto read = [&](double EngineStep::*member, const std::string& promql) {
        return client.range(promql, grid, [&](const wire::MetricLabels&, std::size_t point, double value) {
            constexpr double most = 1e12;
            if (value > 0.0 && value < most) steps[point].*member = value;
        });
    };
    for (const auto& [member, promql] : columns) {
        if (auto done = read(member, promql); !done) return tl::unexpected{done.error()};
    }
    // Requests that are not streamed have no ITL.
    if (role == Role::decode &&
        std::ranges::none_of(steps, [](const EngineStep& s) { return s.output_tokens > 0.0; })) {
        if (auto done = read(&EngineStep::output_tokens, rate(m.counters.output_tokens)); !done)
            return tl::unexpected{done.error()};
    }
    return steps;
}

// The median over the period, from kube-state-metrics.
Result<std::optional<double>> read_gpus(RangeClient& client, const HistoryMetrics& m, const TimeGrid& grid,
                                        Role role) {
    constexpr std::int64_t most_points = 48;
    constexpr double most_gpus = 1024.0;
    const std::int64_t points = std::min(grid.points, most_points);
    std::vector<double> counts;
    const auto done = client.range(
        R"(avg(sum by(namespace,pod)(max by(namespace,pod,container)(kube_pod_container_resource_requests{resource=~".+_gpu"})))"
        " and on(namespace,pod)(" +
            m.counted_once("last_over_time", m.counters.requests, grid.step + m.scrape_interval, role) + "))",
        {grid.start, grid.points * grid.step / points, points},
        [&](const wire::MetricLabels&, std::size_t, double gpus) {
            if (gpus > 0.0 && gpus <= most_gpus) counts.push_back(gpus);
        });
    if (!done) return tl::unexpected{done.error()};
    std::ranges::sort(counts);
    return counts.empty() ? std::nullopt : std::optional{counts[counts.size() / 2]};
}

// The first token is judged at the role that computes it.
Result<void> read_role(RangeClient& client, const HistoryMetrics& m, const TimeGrid& grid, Role role,
                       const EngineTargets& targets, wire::EngineHistory& history) {
    auto steps = read_work(client, m, grid, role, targets.ttft_s && targets.itl_s);
    if (!steps) return tl::unexpected{steps.error()};
    const auto gpus = read_gpus(client, m, grid, role);
    if (!gpus) return tl::unexpected{gpus.error()};
    const std::string prefix = prefix_of_engine(m);
    const auto read_latency = [&](wire::LatencyTarget& to, std::optional<double> target_s,
                                  std::vector<std::string> histograms) {
        return read_history_latency(client, m, grid,
                                    {std::move(histograms), role, target_s, targets.error_budget / 2.0},
                                    *steps)
            .map([&to](const wire::LatencyTarget& found) { to = found; });
    };
    if (role == Role::prefill || !m.disaggregated) {
        if (auto done = read_latency(history.ttft, targets.ttft_s, {prefix + "time_to_first_token_seconds"});
            !done)
            return done;
    }
    if (role == Role::decode) {
        auto done =
            read_latency(history.itl, targets.itl_s,
                         {prefix + "request_time_per_output_token_seconds",
                          prefix + "inter_token_latency_seconds", prefix + "time_per_output_token_seconds"});
        if (!done) return done;
    }
    history.role[role] = {std::move(*steps), *gpus};
    return {};
}

}  // namespace

Result<wire::EngineHistory> read_engine_history(RangeClient& client, HistoryQuery query,
                                                const EngineTargets& targets) {
    query.engines_only = true;
    auto metrics = detect_history_metrics(client, query);
    if (!metrics) return tl::unexpected{metrics.error()};
    auto table = empty_history_table(std::move(*metrics), query);
    if (!table) return tl::unexpected{table.error()};
    if (auto done = read_history_startup(client, table->metrics, *table); !done)
        return tl::unexpected{done.error()};
    wire::EngineHistory history{.start = table->grid.start,
                                .step_s = table->grid.step,
                                .startup_s = table->fleet.startup_s,
                                .warnings = table->metrics.warnings};
    for (const Role role : roles_in(table->metrics.disaggregated ? Mode::disagg : Mode::agg)) {
        const HistoryMetrics own = metrics_of_role(table->metrics, query.matchers, role);
        if (auto done = read_role(client, own, table->grid, role, targets, history); !done)
            return tl::unexpected{done.error()};
    }
    return history;
}

}  // namespace dynaplan::traffic
