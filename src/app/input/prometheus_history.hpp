// Traffic history from Prometheus, in the form of a trace with one row per step (docs/guides/history.md).
//
// Steps with unknown traffic are cut out and later rows move up, so no consumer can take a gap for idle time.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "app/input/request_files.hpp"

namespace dynaplan::traffic {
struct HistoryQuery;
struct RangeServer;
}  // namespace dynaplan::traffic

namespace dynaplan::app {

struct AppConfig;

struct HistoryOptions {
    std::optional<std::string> period{};
    std::optional<std::string> selector{};
    bool operator==(const HistoryOptions&) const = default;
};

struct HistoryRequest {
    std::string source{};
    HistoryOptions options{};
    wire::RequestTraceOptions reader{};  // row_seconds sets the step; from_config marks a warm-up
    std::optional<Seconds> window{};     // the resolution that the consumer needs
    bool with_fleet = false;             // read RequestFiles::fleet, and say what was found
    bool operator==(const HistoryRequest&) const = default;
};

bool is_http_url(std::string_view source);

Result<traffic::HistoryQuery> history_query_of(const HistoryRequest& request);
// Has the credentials in `config` only if the source is the origin of metric_pulling_prometheus_endpoint.
Result<traffic::RangeServer> history_server_of(const std::string& source, const AppConfig& config);
// Says that credentials are withheld from the source, or that its certificate is not verified.
std::optional<std::string> history_access_note(const std::string& source, const AppConfig& config);

// Checks, without connecting, that the options are valid and apply to the source, which need not be a URL.
Result<void> check_history_request(const HistoryRequest& request);

// Sends the credentials in `config` only to the origin of metric_pulling_prometheus_endpoint. Blocks.
TraceResult<RequestFiles> read_prometheus_history(const HistoryRequest& request, const AppConfig& config);

}  // namespace dynaplan::app
