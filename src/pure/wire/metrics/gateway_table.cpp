#include "wire/metrics/gateway_table.hpp"

#include <algorithm>
#include <set>
#include <string>
#include <utility>

#include "wire/base/json_nearest.hpp"

namespace dynaplan::wire {

namespace {

FrontendSeries gateway_row(Meaning meaning, std::string_view name, FrontendSeries::Labels labels = {}) {
    const bool counter =
        meaning != Meaning::waiting && meaning != Meaning::open && meaning != Meaning::present;
    return {meaning, std::string{name}, counter ? FrontendSeries::Type::counter : FrontendSeries::Type::gauge,
            FrontendSeries::Model::any, std::move(labels)};
}

FrontendSeries added_row(FrontendSeries row) {
    row.adds = true;
    return row;
}

FrontendTable gateway_of(std::vector<FrontendSeries> rows, std::set<Meaning> required, std::string wakes_on) {
    return {.prefix = "",
            .rows = std::move(rows),
            .gateway = true,
            .required = std::move(required),
            .wakes_on = std::move(wakes_on)};
}

// A gauge and a counter are read from different lists, so all rows of one metric need the same type.
FrontendSeries present_row(FrontendSeries row, const std::vector<FrontendSeries>& others) {
    const auto same = std::ranges::find(others, row.name, &FrontendSeries::name);
    if (same != others.end()) row.type = same->type;
    return row;
}

std::string series_names(const FrontendTable& table) {
    std::string names;
    for (const Meaning meaning : {Meaning::requests, Meaning::rejected, Meaning::waiting}) {
        const std::string_view name = table.name_of(meaning);
        if (!name.empty() && !names.ends_with(name)) names.append(names.empty() ? "" : " or ").append(name);
    }
    return names;
}

bool is_name_character(char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_' || c == ':';
}

// Rewrites `=~` outside quotes to `=`, and collects the names of those labels. Empty if the text has a
// comment.
std::string without_regex_operators(std::string_view text, std::set<std::string>& labels) {
    std::string out;
    bool quoted = false;
    for (std::size_t i = 0; i < text.size(); ++i) {
        if (!quoted && text[i] == '#') return "";
        if (!quoted && text[i] == '~' && i > 0 && text[i - 1] == '=') {
            std::string_view before{out.data(), out.size() - 1};
            before = before.substr(0, before.find_last_not_of(" \t") + 1);
            labels.emplace(before.substr(before.find_last_of("{, \t") + 1));
            continue;
        }
        out += text[i];
        if (text[i] == '"') quoted = !quoted;
        if (quoted && text[i] == '\\' && i + 1 < text.size()) out += text[++i];
    }
    return out;
}

}  // namespace

// `http_requests_total` counts a request when it ends, and `sessions_total` when it reaches the backend. A
// request that retries a connection is open, but not in the queue.
FrontendTable haproxy_gateway() {
    return gateway_of({gateway_row(Meaning::waiting, "haproxy_backend_current_queue"),
                       gateway_row(Meaning::rejected, "haproxy_backend_connection_errors_total"),
                       gateway_row(Meaning::requests, "haproxy_backend_sessions_total"),
                       gateway_row(Meaning::open, "haproxy_backend_current_sessions")},
                      {Meaning::waiting, Meaning::rejected, Meaning::requests, Meaning::open},
                      "haproxy_backend_sessions_total");
}

// A request that finds no healthy host is not in `upstream_rq_total`. Older versions count an overflow of
// active requests as one of pending requests.
// Nor is one for a listed host that is down: each of its attempts fails while it is pending.
FrontendTable envoy_gateway() {
    FrontendTable table = gateway_of(
        {gateway_row(Meaning::waiting, "envoy_cluster_upstream_rq_pending_active"),
         gateway_row(Meaning::rejected, "envoy_cluster_upstream_rq_pending_overflow"),
         added_row(gateway_row(Meaning::rejected, "envoy_cluster_upstream_rq_active_overflow")),
         added_row(gateway_row(Meaning::rejected, "envoy_cluster_upstream_cx_none_healthy")),
         gateway_row(Meaning::requests, "envoy_cluster_upstream_rq_total"),
         gateway_row(Meaning::failed_tries, "envoy_cluster_upstream_rq_pending_failure_eject"),
         gateway_row(Meaning::retries, "envoy_cluster_upstream_rq_retry"),
         gateway_row(Meaning::answered, "envoy_cluster_upstream_rq_completed")},
        {Meaning::waiting, Meaning::rejected, Meaning::requests},
        "envoy_cluster_upstream_cx_none_healthy or envoy_cluster_upstream_rq_pending_failure_eject");
    table.enough_to_wake.insert(Meaning::rejected);
    return table;
}

// The series of requests appear with the first request. Some releases export both sets of names. The
// `average_queue_size` of a pool is left out, because it repeats the engines' own queues.
FrontendTable endpoint_picker_gateway() {
    const FrontendSeries::Labels no_capacity{
        {"error_code", {"ResourceExhausted", "InferencePoolResourceExhausted", "ServiceUnavailable"}}};
    FrontendTable table =
        gateway_of({gateway_row(Meaning::waiting, "llm_d_epp_flow_control_queue_size"),
                    gateway_row(Meaning::waiting, "inference_extension_flow_control_queue_size"),
                    gateway_row(Meaning::rejected, "llm_d_epp_request_error_total", no_capacity),
                    gateway_row(Meaning::rejected, "inference_objective_request_error_total", no_capacity),
                    gateway_row(Meaning::requests, "llm_d_epp_request_total"),
                    gateway_row(Meaning::requests, "inference_objective_request_total"),
                    gateway_row(Meaning::present, "llm_d_epp_info"),
                    gateway_row(Meaning::present, "inference_extension_info"),
                    // These have the name of the pool as a label.
                    gateway_row(Meaning::present, "llm_d_epp_ready_endpoints"),
                    gateway_row(Meaning::present, "inference_pool_ready_pods")},
                   {Meaning::present}, "the endpoint picker's queue or request counters");
    table.priorities = {.label = "priority",
                        .negative_is_low = true,
                        .shed = {{"error_code", {"ResourceExhausted", "InferencePoolResourceExhausted"}}}};
    return table;
}

// `requests_total` has only the requests that succeeded. `request_errors_total` rises for every attempt, so
// it only wakes the fleet. No series shows a queue.
FrontendTable vllm_router_gateway() {
    FrontendTable table =
        gateway_of({gateway_row(Meaning::present, "vllm_router_active_workers"),
                    gateway_row(Meaning::rejected, "vllm_router_retries_exhausted_total"),
                    gateway_row(Meaning::requests, "vllm_router_requests_total"),
                    added_row(gateway_row(Meaning::requests, "vllm_router_request_errors_total")),
                    added_row(gateway_row(Meaning::requests, "vllm_router_pd_requests_total")),
                    added_row(gateway_row(Meaning::requests, "vllm_router_pd_errors_total"))},
                   {Meaning::present}, "vllm_router_request_errors_total");
    table.absent_is_zero = {Meaning::rejected};
    return table;
}

// The HTTP counter also has probes and calls of the worker API. Without a worker, smg answers
// `model_not_found`, as it does for a wrong name, so such a request only wakes the fleet. sglang-router has
// no gauge of its queue.
FrontendTable sglang_gateway() {
    const FrontendSeries::Labels inference{
        {"method", {"POST"}},
        {"path",
         {"/generate", "/rerank", "/v1/audio/transcriptions", "/v1/chat/completions", "/v1/classify",
          "/v1/completions", "/v1/embeddings", "/v1/interactions", "/v1/messages", "/v1/rerank",
          "/v1/responses"}}};
    FrontendTable table =
        gateway_of({gateway_row(Meaning::requests, "smg_http_requests_total", inference),
                    gateway_row(Meaning::waiting, "smg_admission_queue_depth"),
                    gateway_row(Meaning::rejected, "smg_http_rate_limit_total", {{"result", {"rejected"}}}),
                    added_row(gateway_row(
                        Meaning::rejected, "smg_http_responses_total",
                        {{"error_code", {"no_available_workers", "worker_overload_protection_shed"}}}))},
                   {Meaning::present}, "smg_http_requests_total");
    for (const char* name : {"smg_http_requests_total", "smg_worker_retries_total", "smg_worker_pool_size"})
        table.rows.push_back(present_row(gateway_row(Meaning::present, name), table.rows));
    table.absent_is_zero = {Meaning::rejected};
    table.starts_blank = true;
    return table;
}

Result<FrontendSeries> parse_series(std::string_view text, Meaning meaning) {
    text = text.substr(0, text.find_last_not_of(" \t\n") + 1);
    std::set<std::string> with_alternatives;
    // As a line with a value and a timestamp, it has no room for other text after the labels.
    const std::string line = without_regex_operators(text, with_alternatives) + " 1 0";
    const std::string_view name = metric_name_of(line);
    const auto parsed = parse_metrics_line(line);
    const bool named = !name.empty() && std::ranges::all_of(name, is_name_character) &&
                       (name.front() < '0' || name.front() > '9');
    if (!named || !parsed)
        return failure(in_quotes(text) + R"( is not a series such as name{label="value",code=~"429|503"})");
    FrontendSeries row = gateway_row(meaning, name);
    for (const auto& [key, value] : parsed->labels) {
        std::vector<std::string>& values = row.labels[key];
        values.emplace_back();
        const bool split = with_alternatives.contains(key);
        if (split && value.find_first_of(R"(\.+*?()[]{}^$)") != std::string::npos)
            return failure("label " + key + ": =~ accepts only plain values separated by |");
        for (const char c : value) {
            if (split && c == '|') {
                values.emplace_back();
            } else {
                values.back() += c;
            }
        }
    }
    return row;
}

void set_series(FrontendTable& table, FrontendSeries series) {
    const Meaning meaning = series.meaning;
    std::erase_if(table.rows, [&](const FrontendSeries& row) {
        return row.meaning == meaning ||
               (meaning == Meaning::rejected && row.meaning == Meaning::failed_tries);
    });
    if (meaning == Meaning::present) {
        table.absent_is_zero.merge(table.required);
        table.absent_is_zero.erase(meaning);
        table.required = {meaning};
        table.rows.push_back(present_row(std::move(series), table.rows));
        return;
    }
    table.required.insert(meaning);
    table.absent_is_zero.erase(meaning);
    table.rows.push_back(std::move(series));
    table.wakes_on = series_names(table);
}

FrontendTable figures_gateway() {
    return gateway_of({gateway_row(Meaning::waiting, "waiting"), gateway_row(Meaning::rejected, "rejected"),
                       gateway_row(Meaning::requests, "requests")},
                      {}, "the gateway's figures");
}

FrontendPage page_of_figures(const FrontendPage& before, const GatewayFigures& figures) {
    FrontendPage page;
    if (figures.waiting) page.gauges.push_back({"waiting", {}, *figures.waiting});
    const auto count = [&](const std::string& name, const std::optional<double>& increase) {
        if (!increase) return;
        const auto total = std::ranges::find(before.totals.counters, name, &CounterSeries::name);
        page.totals.counters.push_back(
            {name, {}, *increase + (total == before.totals.counters.end() ? 0.0 : total->value)});
    };
    count("rejected", figures.rejected);
    count("requests", figures.requests);
    return page;
}

}  // namespace dynaplan::wire
