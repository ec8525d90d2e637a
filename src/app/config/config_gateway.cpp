#include "app/config/config_gateway.hpp"

#include <algorithm>
#include <set>

#include "core/fields/config_field_row.hpp"
#include "core/text.hpp"

namespace dynaplan::app {
namespace {

bool is_valid_label_name(std::string_view name) {
    const auto is_digit = [](char c) { return c >= '0' && c <= '9'; };
    return !name.empty() && !is_digit(name.front()) && !name.starts_with("__") &&
           std::ranges::all_of(name, [&](char c) {
               return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_' || is_digit(c);
           });
}

// The paths of those settings that differ from their defaults.
std::vector<std::string> changed_gateway_settings(const AppConfig& config) {
    std::vector<std::string> paths;
    const AppConfig defaults;
    for (const AppField& row : gateway_rows()) {
        if (row.get(config) != row.get(defaults)) paths.push_back(row.path());
    }
    if (!config.gateway.labels.empty()) paths.emplace_back("gateway.labels");
    if (!config.gateway.priorities.empty()) paths.emplace_back("gateway.priorities");
    return paths;
}

// Why a setting does not apply to the configured source; empty if it does.
std::string_view gateway_conflict(const std::string& path, const GatewayConfig& g) {
    if (!g.enabled()) return "requires gateway.scrape_urls, gateway.prometheus_url or gateway.push";
    if (g.push) return path == "gateway.push" ? "" : "does not apply with gateway.push; remove one of them";
    if (!g.scrape_urls.empty()) {
        if (path == "gateway.prometheus_url") return "conflicts with gateway.scrape_urls; remove one of them";
        return path.ends_with("_query") ? "requires gateway.prometheus_url instead of gateway.scrape_urls"
                                        : "";
    }
    if (path == "gateway.token_file" || path == "gateway.tls_ca") return "";
    if (!g.has_queries() || path.ends_with("_query") || path == "gateway.prometheus_url" ||
        path == "gateway.interval_s")
        return "";
    return "does not apply to queries; use either a preset and series, or queries";
}

void check_priorities(const GatewayConfig& g, std::vector<Problem>& problems) {
    if (g.priorities.empty() || g.preset == GatewayPreset::none) return;
    const auto is_integer = [](const std::string& text) {
        const auto number = parse_exact<std::int64_t>(text);
        return number && std::to_string(*number) == text;
    };
    if (g.preset != GatewayPreset::llm_d) {
        problems.push_back({"gateway.priorities", "the series of " + std::string{enum_word(g.preset)} +
                                                      " have no priority; remove the setting"});
    } else if (!std::ranges::all_of(g.priorities, is_integer)) {
        problems.push_back({"gateway.priorities", "llm-d's priorities are whole numbers, such as [0, -1]"});
    }
}

}  // namespace

std::vector<AppField> gateway_rows() {
    using fields::row_of;
    using G = GatewayConfig;
    constexpr auto section = &AppConfig::gateway;
    return {
        row_of<AppConfig, section, &G::preset>(
            "gateway", "preset", {},
            "Gateway whose series of waiting, rejected and total requests are read. llm-d is the endpoint "
            "picker of the Gateway API Inference Extension, and sglang also reads smg. See "
            "docs/guides/gateways.md."),
        row_of<AppConfig, section, &G::prometheus_url>(
            "gateway", "prometheus_url", {},
            "Prometheus to query instead of gateway.scrape_urls. It uses the login and ssl_verify of "
            "metric_pulling_prometheus_endpoint only if it has the same scheme, host and port, or if there "
            "is no traffic source."),
        row_of<AppConfig, section, &G::push>(
            "gateway", "push", {}, "Accept the figures at POST /v1/gateway instead of reading them."),
        row_of<AppConfig, section, &G::interval>(
            "gateway", "interval_s", {.unit = "s", .minimum = 0.05, .maximum = 60},
            "Time between readings. A request wakes a fleet at zero at the next reading."),
        row_of<AppConfig, section, &G::token_file>(
            "gateway", "token_file", {},
            "File with a bearer token for gateway.scrape_urls or gateway.prometheus_url. Changes apply "
            "without a restart."),
        row_of<AppConfig, section, &G::tls_ca>(
            "gateway", "tls_ca", {},
            "CA bundle for verifying gateway.scrape_urls or gateway.prometheus_url. null: the system's CAs, "
            "or metric_pulling_prometheus_ca_bundle for Prometheus."),
        row_of<AppConfig, section, &G::waiting>(
            "gateway", "waiting", {},
            "Gauge of the requests that wait in the gateway and have not reached an engine, as a series "
            "name with optional label matchers. Replaces that of the preset."),
        row_of<AppConfig, section, &G::rejected>("gateway", "rejected", {},
                                                 "Counter of the requests that were rejected for lack of "
                                                 "capacity, in the form of gateway.waiting."),
        row_of<AppConfig, section, &G::requests>("gateway", "requests", {},
                                                 "Counter of all requests, in the form of gateway.waiting."),
        row_of<AppConfig, section, &G::present>(
            "gateway", "present", {},
            "Series that the gateway's page always has. The other series then read as 0 until they appear."),
        row_of<AppConfig, section, &G::waiting_query>(
            "gateway", "waiting_query", {},
            "PromQL for the number of waiting requests. Each query must return one series."),
        row_of<AppConfig, section, &G::rejected_rate_query>("gateway", "rejected_rate_query", {},
                                                            "PromQL for the rejected requests per second."),
        row_of<AppConfig, section, &G::request_rate_query>("gateway", "request_rate_query", {},
                                                           "PromQL for all requests per second."),
    };
}

std::vector<Problem> gateway_setting_problems(const AppConfig& config) {
    const GatewayConfig& g = config.gateway;
    std::vector<Problem> problems;
    for (const std::string& path : changed_gateway_settings(config)) {
        if (const std::string_view conflict = gateway_conflict(path, g); !conflict.empty())
            problems.push_back({path, std::string{conflict}});
    }
    if (!g.enabled()) return problems;
    const std::string source = !g.scrape_urls.empty() ? "gateway.scrape_urls"
                               : g.push               ? "gateway.push"
                                                      : "gateway.prometheus_url";
    if (g.push && !g.scrape_urls.empty())
        problems.push_back({source, "conflicts with gateway.push; remove one of them"});
    if (g.push && config.http.listen == "off")
        problems.push_back({source, "needs the API; set http.listen to an address"});
    if (g.push || g.has_queries()) return problems;
    if (g.preset == GatewayPreset::none && !g.waiting && !g.rejected && !g.requests)
        problems.push_back(
            {source,
             "requires gateway.preset, or one of gateway.waiting, gateway.rejected and gateway.requests"});
    if (g.labels.empty() && g.preset == GatewayPreset::haproxy)
        problems.push_back({"gateway.preset", "haproxy requires gateway.labels, such as {proxy: BACKEND}"});
    if (g.labels.empty() && g.preset == GatewayPreset::envoy)
        problems.push_back(
            {"gateway.preset", "envoy requires gateway.labels, such as {envoy_cluster_name: CLUSTER}"});
    check_priorities(g, problems);
    for (const auto& [name, value] : g.labels) {
        if (!is_valid_label_name(name) || value.empty())
            problems.push_back(
                {"gateway.labels",
                 "each entry needs a name of letters, digits and _, and a value that is not empty"});
    }
    if (std::set(g.scrape_urls.begin(), g.scrape_urls.end()).size() < g.scrape_urls.size())
        problems.push_back({source, "lists a URL twice; remove the duplicate"});
    return problems;
}

}  // namespace dynaplan::app
