#include "app/input/prometheus_history.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <chrono>
#include <cmath>
#include <utility>
#include <vector>

#include "app/config/config_app.hpp"
#include "app/input/files.hpp"
#include "core/text.hpp"
#include "net/base64.hpp"
#include "net/http/url.hpp"
#include "port/posix_disk.hpp"
#include "traffic/history_table.hpp"
#include "wire/base/date_time.hpp"

namespace dynaplan::app {

namespace {

Result<void> add_endpoint_settings(traffic::RangeServer& server, const AppConfig& config) {
    const MetricsConfig& metrics = config.metrics;
    server.verify_tls = metrics.pulling_ssl_verify || metrics.pulling_ca_bundle;
    server.parameters = metrics.pulling_query_params;
    for (const auto& [name, value] : config.traffic.headers) server.headers.push_back({name, value});
    if (config.traffic.username) {
        const std::string login = *config.traffic.username + ':' + config.traffic.password.value_or("");
        server.headers.push_back({"Authorization", "Basic " + net::base64_encode(login)});
    }
    std::string token = metrics.pulling_token.value_or("");
    if (const auto& file = metrics.pulling_token_file) {
        token.clear();
        if (const int error = port::read_file(*file, 65'536, token); error != 0)
            return failure("token file " + *file + ": " + port::reason_of(error));
        std::erase_if(token, [](unsigned char c) { return std::isspace(c) != 0; });
    }
    if (!token.empty()) server.headers.push_back({"Authorization", "Bearer " + token});
    return {};
}

std::string utc_range_text(std::int64_t start, std::int64_t end) {
    return wire::utc_text(start) + "/" + wire::utc_text(end);
}

std::string history_gaps_text(const traffic::HistoryTable& table, Seconds unknown) {
    std::vector<wire::HistoryPeriod> gaps;
    for (std::int64_t i = 0; i < table.grid.points; ++i) {
        if (table.requests[static_cast<std::size_t>(i)]) continue;
        if (gaps.empty() || gaps.back().end != table.grid.time(i - 1))
            gaps.push_back({table.grid.time(i - 1), 0});
        gaps.back().end = table.grid.time(i);
    }
    std::ranges::stable_sort(gaps, {}, [](const wire::HistoryPeriod& gap) { return gap.start - gap.end; });
    std::string text =
        fmt::format("traffic is unknown for {:g} of {:g} min; left out {} gap{}", unknown.count() / 60.0,
                    static_cast<double>(table.grid.points * table.grid.step) / 60.0, gaps.size(),
                    gaps.size() == 1 ? "" : "s");
    for (std::size_t i = 0; i < gaps.size(); ++i) {
        if (i == 3) return text + ", ...";
        text.append(i == 0 ? ": " : ", ").append(utc_range_text(gaps[i].start, gaps[i].end));
        if (gaps[i].start == table.grid.start)
            text += " (at the start; check the server's retention and its scrape targets)";
    }
    return text;
}

Result<RequestFiles> trace_of_history(const std::string& url, const traffic::HistoryTable& table) {
    const traffic::HistoryMetrics& metrics = table.metrics;
    const auto first_known = [](const traffic::HistoryTable::Column& column) {
        const auto found = std::ranges::find_if(column, [](const auto& value) { return value.has_value(); });
        return found == column.end() ? -1.0 : found->value_or(-1.0);
    };
    RequestFiles trace;
    std::vector<wire::Arrivals> rows;
    wire::Arrivals row{at_seconds(static_cast<double>(table.grid.start)),
                       Seconds{static_cast<double>(table.grid.step)}, 0.0, first_known(table.isl),
                       first_known(table.osl)};
    double requests = 0.0;
    std::size_t carried = 0;
    for (std::size_t i = 0; i < table.requests.size(); ++i) {
        const std::optional<double>& count = table.requests[i];
        if (!count) {
            trace.unknown += row.length;
            continue;
        }
        row = {row.at, row.length, *count, table.isl[i].value_or(row.isl), table.osl[i].value_or(row.osl)};
        if (row.requests > 0.0 && !(table.isl[i] && table.osl[i])) ++carried;
        requests += row.requests;
        rows.push_back(row);
        row.at += row.length;
    }
    const std::string period = utc_range_text(table.grid.start, table.grid.time(table.grid.points - 1));
    if (rows.empty()) return failure(metrics.counters.requests + " has too few samples in " + period);
    if (requests == 0.0) return failure(metrics.counters.requests + " counted no requests in " + period);
    if (row.isl < 0.0 || row.osl < 0.0) {
        return failure((row.isl < 0.0 ? metrics.counters.input_tokens : metrics.counters.output_tokens) +
                       " has no data, so request lengths are unknown; check that it is scraped and has the "
                       "selected labels");
    }
    trace.format = wire::RequestFormat::plain;
    trace.clock = wire::TraceClock::dates;
    trace.origin = metrics.counters.source + " metrics, " + period;
    trace.period = {rows.front().at, rows.back().at, row.at, rows.size(), requests};
    trace.files.push_back({url, {}, std::move(rows)});
    trace.assumptions.push_back(fmt::format("{}: read as {}; scrape interval {} s; step {} s; {}", url,
                                            trace.origin, metrics.scrape_interval, table.grid.step,
                                            fmt::join(metrics.assumptions, "; ")));
    trace.warnings = metrics.warnings;
    trace.fleet = table.fleet;
    if (trace.unknown > Seconds{0.0}) trace.warnings.push_back(history_gaps_text(table, trace.unknown));
    if (carried > 0)
        trace.warnings.push_back(
            fmt::format("carried over missing lengths in {} of {} steps", carried, trace.period.rows));
    return trace;
}

Result<RequestFiles> query_history(const HistoryRequest& request, traffic::HistoryQuery query,
                                   const AppConfig& config) {
    auto server = history_server_of(request.source, config);
    if (!server) return tl::unexpected{server.error()};
    if (request.reader.from_config)  // a warm-up delays startup
        server->total_timeout = std::max(
            std::chrono::seconds{20}, std::chrono::ceil<std::chrono::seconds>(config.traffic.query_timeout));
    query.model = config.deployment.model_name.value_or("");
    auto table = traffic::read_history_table(std::move(*server), query);
    if (!table) return tl::unexpected{table.error()};
    if (request.window && request.window->count() < static_cast<double>(table->grid.step)) {
        table->metrics.warnings.push_back(fmt::format(
            "windows of {:g} s are shorter than the step of {} s, so traffic looks smoother than it was",
            request.window->count(), table->grid.step));
    }
    if (request.with_fleet) {
        const traffic::RequestCounters& c = table->metrics.counters;
        table->metrics.assumptions.push_back(
            table->fleet.hit_rate
                ? fmt::format("prefix cache hit rate {:.2f} from {} and {}", *table->fleet.hit_rate,
                              c.cache_hits, c.cache_lookups)
                : fmt::format("no prefix cache hit rate, because {} over {} has no value (set --kv-hit-rate)",
                              c.cache_hits, c.cache_lookups));
    }
    return trace_of_history(request.source, *table);
}

}  // namespace

Result<traffic::HistoryQuery> history_query_of(const HistoryRequest& request) {
    const wire::RequestTraceOptions& reader = request.reader;
    if (const auto url = net::parse_url(request.source); !url) return tl::unexpected{url.error()};
    if (reader.columns || reader.time_unit || reader.separator || reader.decimal || reader.date_order ||
        reader.header_line || reader.keep_outliers || reader.skip_bad_rows)
        return failure("of the options for trace files, only " + reader.name("row-seconds") +
                       " applies to a Prometheus URL");
    const auto period =
        wire::parse_history_period(request.options.period.value_or("1d"), std::time(nullptr) / 60 * 60);
    if (!period) return failure(reader.name("period") + ": " + period.error().message);
    traffic::HistoryQuery query{.period = *period, .selector_option = reader.name("selector")};
    query.with_fleet = request.with_fleet;
    if (request.options.selector) {
        const auto matchers = wire::parse_label_selector(*request.options.selector);
        if (!matchers) return failure(query.selector_option + ": " + matchers.error().message);
        query.matchers = *matchers;
    }
    // The default step divides the window and is at most 1 minute.
    const double window = request.window.value_or(Seconds{60.0}).count();
    query.step = std::llround(std::ceil(reader.row_seconds.value_or(window / std::ceil(window / 60.0))));
    if ((period->end - period->start) / query.step > traffic::HistoryTable::max_rows) {
        return failure(fmt::format("the period has more than {} steps of {} s; shorten {} or raise {}",
                                   traffic::HistoryTable::max_rows, query.step, reader.name("period"),
                                   reader.name("row-seconds")));
    }
    return query;
}

Result<traffic::RangeServer> history_server_of(const std::string& source, const AppConfig& config) {
    traffic::RangeServer server{.url = source, .ca_bundle = config.metrics.pulling_ca_bundle.value_or("")};
    server.cancelled = [] { return interrupted(); };
    for (auto* timeout : {&server.contact_timeout, &server.query_timeout, &server.total_timeout})
        *timeout = std::max(*timeout, std::chrono::ceil<std::chrono::seconds>(config.traffic.query_timeout));
    if (net::has_same_origin(source, config.metrics.pulling_endpoint)) {
        if (auto added = add_endpoint_settings(server, config); !added) return tl::unexpected{added.error()};
    }
    return server;
}

std::optional<std::string> history_access_note(const std::string& source, const AppConfig& config) {
    const MetricsConfig& metrics = config.metrics;
    const bool configured_server = net::has_same_origin(source, metrics.pulling_endpoint);
    const bool withheld = !configured_server &&
                          (metrics.pulling_token || metrics.pulling_token_file || config.traffic.username ||
                           !config.traffic.headers.empty() || !metrics.pulling_query_params.empty());
    const auto url = net::parse_url(source);
    const bool unverified =
        configured_server && url && url->tls && !metrics.pulling_ssl_verify && !metrics.pulling_ca_bundle;
    if (!withheld && !unverified) return std::nullopt;
    return unverified
               ? "the server's certificate was not verified; set metric_pulling_prometheus_ssl_verify: true"
               : "the configured credentials, headers and query parameters were not sent, because "
                 "metric_pulling_prometheus_endpoint (PROMETHEUS_ENDPOINT) names another server";
}

bool is_http_url(std::string_view source) {
    const std::string scheme = ascii_lower(source.substr(0, 8));
    return scheme.starts_with("http://") || scheme == "https://";
}

Result<void> check_history_request(const HistoryRequest& request) {
    if (auto valid = request.reader.validate(); !valid) return valid;
    if (is_http_url(request.source)) {
        if (const auto query = history_query_of(request); !query) return tl::unexpected{query.error()};
    } else if (request.options != HistoryOptions{}) {
        return failure(request.reader.name("period") + " and " + request.reader.name("selector") +
                       " require a Prometheus URL that starts with http:// or https://");
    }
    return {};
}

TraceResult<RequestFiles> read_prometheus_history(const HistoryRequest& request, const AppConfig& config) {
    const auto query = request.reader.validate().and_then([&] { return history_query_of(request); });
    if (!query) return tl::unexpected{TraceError{query.error(), false}};
    const std::optional<std::string> note = history_access_note(request.source, config);
    auto trace = query_history(request, *query, config);
    if (!trace)
        return tl::unexpected{
            TraceError{{request.source + ": " + trace.error().message + (note ? "; " + *note : "")}, true}};
    if (note) trace->warnings.push_back(*note);
    return std::move(*trace);
}

}  // namespace dynaplan::app
