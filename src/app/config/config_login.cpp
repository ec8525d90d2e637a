#include "app/config/config_login.hpp"

#include <algorithm>
#include <array>
#include <cctype>
#include <string>
#include <string_view>

#include "core/text.hpp"

namespace dynaplan::app {

using Kind = Origin::Kind;

namespace {

// The URL without its path, in which "@" is allowed. If no valid address precedes the first "/", that may be
// part of a password.
std::string without_path(const std::string& url) {
    const auto scheme_end = url.find("://");
    if (scheme_end == std::string::npos) return url;
    const auto begin = scheme_end + 3;
    const std::string address = url.substr(begin, url.find('/', begin) - begin);
    const bool valid = address.find(':') == std::string::npos || address.ends_with(']') || host_port(address);
    return valid ? address : url;
}

// Whether the query has a parameter such as access_token or apikey.
bool has_secret_parameter(const std::string& url) {
    const std::string query = ascii_lower(url.substr(std::min(url.find('?'), url.size())));
    return std::ranges::any_of(
        std::array{"token=", "key=", "secret=", "password=", "auth=", "sig=", "signature="},
        [&](const char* name) { return query.find(name) != std::string::npos; });
}

bool is_header_name(std::string_view name) {
    constexpr std::string_view symbols = "!#$%&'*+-.^_`|~";
    return !name.empty() && std::ranges::all_of(name, [&](char c) {
        return std::isalnum(static_cast<unsigned char>(c)) != 0 || symbols.find(c) != std::string_view::npos;
    });
}

// A PEM block, as it is or in base64.
bool is_pem_content(std::string_view text) {
    return text.find("-----BEGIN ") != std::string_view::npos || text.starts_with("LS0tLS1CRUdJT");
}

// Messages quote neither a value nor an invalid name, which may be a whole "Name: secret" line.
void check_traffic_login(const AppConfig& config, std::vector<Problem>& problems) {
    const TrafficConfig& traffic = config.traffic;
    const bool token =
        traffic.scrape_urls.empty() && (config.metrics.pulling_token || config.metrics.pulling_token_file);
    if (traffic.username && token)
        problems.push_back({"traffic.username", "cannot be combined with a Prometheus token; remove one"});
    if (traffic.username.value_or("").find(':') != std::string::npos)
        problems.push_back({"traffic.username", "must not contain a colon"});
    const auto refuse = [&](const std::string& message) { problems.push_back({"traffic.headers", message}); };
    for (const auto& [name, value] : traffic.headers) {
        const std::string lower = ascii_lower(name);
        if (!is_header_name(name)) {
            refuse("has an invalid header name; use a map, or NAME=VALUE");
        } else if (std::ranges::any_of(
                       value, [](char c) { return std::iscntrl(static_cast<unsigned char>(c)) != 0; })) {
            refuse(name + " contains a line break or another control character");
        } else if (lower == "host" || lower == "content-length" || lower == "transfer-encoding" ||
                   lower == "connection") {
            refuse(name + " is managed by the HTTP client; remove it");
        } else if (lower == "authorization" && (token || traffic.username)) {
            refuse(name + " cannot be combined with a Prometheus token or traffic.username; remove one");
        }
    }
}

}  // namespace

void keep_one_login(Gathered& gathered) {
    const std::vector<std::vector<std::string>> ways{
        {"bus.username", "bus.password"}, {"bus.token"}, {"bus.nkey"}, {"bus.credentials_file"}};
    const auto given = [&](const std::string& path) {
        const Setting* setting = gathered.find(path);
        return setting != nullptr && setting->value != FieldValue{};
    };
    if (given("bus.username") && !given("bus.password"))
        gathered.warn("bus.username", "is ignored without bus.password; set both");
    if (given("bus.password") && !given("bus.username"))
        gathered.warn("bus.password", "is ignored without bus.username; set both");
    const auto strength = [&](const std::vector<std::string>& way) {
        Kind strongest = Kind::standard;
        for (const std::string& path : way) {
            if (!given(path)) return Kind::standard;  // half a login is none
            strongest = std::max(strongest, gathered.find(path)->origin.kind);
        }
        return strongest;
    };
    Kind strongest = Kind::standard;
    for (const auto& way : ways) strongest = std::max(strongest, strength(way));
    for (const auto& way : ways) {
        if (strength(way) == strongest) continue;
        for (const std::string& path : way) gathered.settings.erase(path);
    }
}

std::vector<Problem> login_problems(const AppConfig& c) {
    std::vector<Problem> problems;
    const auto no_login = [&](const std::string& path, const std::string& url, const std::string& instead) {
        if (url.find('@') != std::string::npos) {
            problems.push_back(
                {path, "must not contain credentials, because URLs are logged; use " + instead});
        }
    };
    no_login("bus.server", c.bus.server, "bus.username and bus.password, or bus.token");
    for (const std::string& url : c.etcd.endpoints)
        no_login("etcd.endpoints", url, "etcd.username and etcd.password");
    const std::string traffic_login = "traffic.username and traffic.password";
    no_login("metric_pulling_prometheus_endpoint", without_path(c.metrics.pulling_endpoint), traffic_login);
    for (const std::string& url : c.traffic.scrape_urls)
        no_login("traffic.scrape_urls", without_path(url), traffic_login);
    for (const std::string& url : c.gateway.scrape_urls) {
        no_login("gateway.scrape_urls", without_path(url), "gateway.token_file");
        if (has_secret_parameter(url))
            problems.push_back(
                {"gateway.scrape_urls",
                 "a query must not contain credentials, because URLs are logged; use gateway.token_file"});
    }
    no_login("llm_d_async.url", without_path(c.llm_d_async.url.value_or("")), "llm_d_async.token_file");
    no_login("gateway.prometheus_url", without_path(c.gateway.prometheus_url.value_or("")), traffic_login);
    no_login("global_planner.url", without_path(c.global_planner.url.value_or("")),
             "global_planner.token_file");
    // "ipc://@NAME" is an abstract socket.
    if (const std::string broker = c.bus.broker.value_or(""); broker.find("ipc://") == std::string::npos)
        no_login("bus.broker", broker, "tcp://HOST:PORT");
    if (const std::string trace = c.metrics.warmup_trace.value_or(""); trace.find("://") != std::string::npos)
        no_login("load_predictor_warmup_trace", without_path(trace), traffic_login);
    for (const auto& [path, file] : {std::pair{"bus.tls_client_key", c.bus.tls_client_key},
                                     std::pair{"bus.credentials_file", c.bus.credentials_file}}) {
        if (is_pem_content(file.value_or("")))
            problems.push_back({path, "must be the path of a file, not its content"});
    }

    const auto both = [&](const std::string& one, bool has_one, const std::string& other, bool has_other) {
        if (has_one != has_other)
            problems.push_back({has_one ? one : other, "requires " + (has_one ? other : one)});
    };
    both("etcd.username", c.etcd.username.has_value(), "etcd.password", c.etcd.password.has_value());
    both("etcd.client_cert", c.etcd.client_cert.has_value(), "etcd.client_key",
         c.etcd.client_key.has_value());
    both("bus.tls_client_cert", c.bus.tls_client_cert.has_value(), "bus.tls_client_key",
         c.bus.tls_client_key.has_value());
    both("traffic.username", c.traffic.username.has_value(), "traffic.password",
         c.traffic.password.has_value());
    check_traffic_login(c, problems);
    return problems;
}

}  // namespace dynaplan::app
