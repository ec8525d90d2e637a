#include "app/adapters/live_traffic.hpp"

#include <algorithm>
#include <chrono>
#include <set>
#include <utility>

#include <spdlog/spdlog.h>

#include "app/adapters/jitter.hpp"
#include "app/adapters/kube_service.hpp"
#include "app/adapters/live_gateway.hpp"
#include "app/adapters/scrape_parts.hpp"
#include "app/adapters/source_parts.hpp"
#include "core/algorithm_choice.hpp"
#include "discovery/roster.hpp"
#include "net/base64.hpp"
#include "net/http/url.hpp"
#include "traffic/frontend_source.hpp"
#include "traffic/prometheus_source.hpp"
#include "traffic/reference_queries.hpp"
#include "traffic/scrape_source.hpp"
#include "traffic/weighted_queries.hpp"

namespace dynaplan::app {

namespace {

using traffic::MetricsOf;

// Hands questions on, and tells the log of an answer that differs from the one before.
class LoggedTraffic final : public port::TrafficSource {
public:
    explicit LoggedTraffic(std::unique_ptr<port::TrafficSource> source) : source_{std::move(source)} {}

    void ask(const port::TrafficQuestion& question, Done done) override {
        source_->ask(question, [this, done = std::move(done)](const port::TrafficAnswer& answer) {
            note(answer);
            done(answer);
        });
    }
    [[nodiscard]] std::string description() const override { return source_->description(); }
    [[nodiscard]] const port::TrafficCounts& counts() const override { return source_->counts(); }

private:
    void note(const port::TrafficAnswer& answer) {
        const Knowledge now = answer.traffic.knowledge();
        if (answer.traffic.is_unknown() && answer.reason != reason_) {
            spdlog::warn("traffic: unknown: {}", answer.reason);
        } else if (answer.traffic.is_known() && known_ != now) {
            const Traffic& t = answer.traffic.value();
            spdlog::info("traffic: {:.4g} requests/s, mean ISL {:.4g}, mean OSL {:.4g}",
                         t.num_req / t.duration.count(), t.isl, t.osl);
        } else if (answer.traffic.is_idle() && known_ != now) {
            spdlog::info("traffic: idle");
        }
        known_ = now;
        reason_ = answer.reason;
        for (const std::string& remark : answer.remarks) {
            if (remarks_.size() < remarks_most && remarks_.insert(remark).second)
                spdlog::warn("traffic: {}", remark);
        }
        for (const std::string& field : counts().never_matched) {
            if (remarks_.insert(field).second)
                spdlog::error("{}: has not matched any series yet: {}", field, answer.reason);
        }
    }

    static constexpr std::size_t remarks_most = 100;  // each is told once; more are not worth remembering
    std::unique_ptr<port::TrafficSource> source_;
    std::optional<Knowledge> known_;
    std::string reason_;
    std::set<std::string> remarks_;
};

std::chrono::milliseconds in_ms(Seconds time) { return std::chrono::ceil<std::chrono::milliseconds>(time); }

net::TlsOptions tls_of(const MetricsConfig& c) {
    net::TlsOptions tls;
    tls.certificate_authority = c.pulling_ca_bundle.value_or("");
    tls.authority_setting = "metric_pulling_prometheus_ca_bundle";
    tls.insecure = !c.pulling_ssl_verify && !c.pulling_ca_bundle;
    return tls;
}

net::Headers headers_of(const TrafficConfig& c) {
    net::Headers headers;
    for (const auto& [name, value] : c.headers) headers.push_back({name, value});
    if (!c.username) return headers;
    const std::string login = *c.username + ':' + c.password.value_or("");
    headers.push_back({"Authorization", "Basic " + net::base64_encode(login)});
    return headers;
}

bool reads_traffic(const LoadedConfig& loaded) {
    return !loaded.config.traffic.scrape_urls.empty() ||
           loaded.origins.contains("metric_pulling_prometheus_endpoint") ||
           loaded.config.planner.enable_throughput_scaling;
}

std::optional<traffic::EngineMetrics> engines_of(const AppConfig& c) {
    using Engine = traffic::EngineMetrics::Engine;
    const auto scope = discovery_scope(c);
    if (!c.traffic.accept_length || !scope || c.deployment.backend == Backend::mocker) return std::nullopt;
    traffic::EngineMetrics engines;
    engines.engine = c.deployment.backend == Backend::vllm     ? Engine::vllm
                     : c.deployment.backend == Backend::sglang ? Engine::sglang
                                                               : Engine::trtllm;
    for (const discovery::WorkerEndpoint& e : scope->endpoints[Role::decode])
        engines.components.push_back(e.component);
    return engines.components.empty() ? std::nullopt : std::optional{std::move(engines)};
}

std::unique_ptr<traffic::QueryPlan> queries_of(const AppConfig& c, MetricsOf of,
                                               const traffic::SeriesSelector::Wanted& series) {
    if (c.planner.preset == Preset::dynamo)
        return traffic::reference_queries(of, series.name_space, series.model);
    traffic::WeightedSettings settings;
    settings.of = of;
    settings.series = series;
    settings.range_min = c.planner.throughput_adjustment_interval;
    settings.self_check_windows = c.traffic.self_check_windows;
    settings.engines = engines_of(c);
    settings.disaggregated = c.planner.mode != Mode::agg;
    return traffic::weighted_queries(std::move(settings));
}

MetricsOf metrics_of(const AppConfig& c) {
    return c.metrics.throughput_source == TrafficMetrics::frontend ? MetricsOf::frontend : MetricsOf::router;
}

traffic::SeriesSelector::Wanted series_of(const LoadedConfig& loaded, const discovery::Roster* roster) {
    const AppConfig& c = loaded.config;
    traffic::SeriesSelector::Wanted series{c.deployment.dynamo_namespace,
                                           loaded.origins.contains("namespace"),
                                           c.deployment.model_name.value_or("")};
    if (!uses_pipeline(c.planner)) return series;
    series.served = [roster, none = std::set<std::string>{}]() -> const std::set<std::string>& {
        return roster != nullptr ? roster->models() : none;
    };
    return series;
}

traffic::PrometheusOptions prometheus_of(const AppConfig& c) {
    traffic::PrometheusOptions options;
    options.endpoint = c.metrics.pulling_endpoint;
    options.of = metrics_of(c);
    options.tls = tls_of(c.metrics);
    options.headers = headers_of(c.traffic);
    options.token = c.metrics.pulling_token.value_or("");
    options.token_file = c.metrics.pulling_token_file.value_or("");
    options.query_parameters = c.metrics.pulling_query_params;
    options.query_timeout = in_ms(c.traffic.query_timeout);
    options.random = random_part;
    options.on_remark = [](const std::string& remark) { spdlog::warn("traffic: {}", remark); };
    return options;
}

// Without a traffic source, the login can only be meant for the gateway's Prometheus.
bool gateway_shares_login(const LoadedConfig& loaded) {
    const AppConfig& c = loaded.config;
    return c.gateway.prometheus_url && !c.gateway.token_file &&
           (!reads_traffic(loaded) ||
            net::has_same_origin(*c.gateway.prometheus_url, c.metrics.pulling_endpoint));
}

traffic::PrometheusOptions gateway_prometheus_of(const LoadedConfig& loaded) {
    const GatewayConfig& gateway = loaded.config.gateway;
    traffic::PrometheusOptions options = prometheus_of(loaded.config);
    if (gateway.tls_ca) options.tls.certificate_authority = *gateway.tls_ca;
    const bool shared = gateway_shares_login(loaded);
    options.tls.authority_setting = "gateway.tls_ca";
    options.tls.insecure = options.tls.insecure && shared && !gateway.tls_ca;
    if (shared) return options;
    options.headers.clear();
    options.query_parameters.clear();
    options.token.clear();
    options.token_file = gateway.token_file.value_or("");
    return options;
}

// The setting with the password or token for Prometheus; empty without one.
std::string credential_setting(const AppConfig& c) {
    if (c.traffic.password) return "traffic.password";
    if (c.metrics.pulling_token_file) return "metric_pulling_prometheus_token_file";
    return c.metrics.pulling_token ? "metric_pulling_prometheus_token" : "";
}

Result<std::unique_ptr<port::TrafficSource>> open(boost::asio::io_context& io, const AppConfig& c,
                                                  const traffic::SeriesSelector::Wanted& series,
                                                  const port::Clock& clock) {
    const MetricsOf of = metrics_of(c);
    if (!c.traffic.scrape_urls.empty()) {
        traffic::ScrapeOptions options;
        options.pages = {of, c.traffic.scrape_urls, series, c.traffic.self_check_windows,
                         c.planner.mode != Mode::agg};
        options.pages.series.namespace_written =
            false;  // the pages have no such label, and their address says it
        options.http.tls = tls_of(c.metrics);
        options.http.headers = headers_of(c.traffic);
        options.request_timeout = in_ms(c.traffic.query_timeout);
        options.random = random_part;
        return traffic::open_scrape(io, clock, std::move(options));
    }
    return traffic::open_prometheus(io, clock, prometheus_of(c), queries_of(c, of, series));
}

using Candidates = std::function<std::vector<std::string>()>;

Result<Candidates> pods_of(boost::asio::io_context& io, const AppConfig& c, const std::string& service) {
    const auto urls = std::make_shared<std::vector<std::string>>();
    auto watch = watch_service(io, c, {.service = service}, [urls](const auto& targets) {
        if (!targets) return spdlog::info("frontend: not discovered: {}", targets.error().message);
        urls->clear();
        for (const port::ScrapeTarget& target : *targets) urls->push_back(target.url);
    });
    if (!watch) return tl::unexpected{watch.error()};
    return [urls, watch = std::move(*watch)] { return *urls; };
}

// Dynamo's frontend does not register itself. In a small deployment, it shares a host with a worker.
Candidates beside_workers(const discovery::Roster& roster, std::int64_t port) {
    return [&roster, port] {
        constexpr std::size_t max_hosts = 8;
        const std::set<std::string> hosts = roster.hosts();
        std::vector<std::string> urls;
        if (hosts.size() > max_hosts) return urls;
        for (const std::string& host : hosts)
            urls.push_back("http://" + host + ':' + std::to_string(port) + "/metrics");
        return urls;
    };
}

// Null if no frontend can be known.
Result<std::unique_ptr<traffic::FrontendSource>> open_frontend(boost::asio::io_context& io,
                                                               const LoadedConfig& loaded,
                                                               const TrafficParts& parts) {
    const AppConfig& c = loaded.config;
    if (!uses_pipeline(c.planner)) return nullptr;
    traffic::FrontendSettings settings;
    settings.series = series_of(loaded, parts.roster);
    settings.table.priorities.counted = c.traffic.policy_classes;
    settings.patience = c.traffic.self_check_windows;
    // A planner that restarts at zero workers might not discover the frontend again.
    settings.may_wake = reads_traffic(loaded) && metrics_of(c) == MetricsOf::frontend;
    settings.traffic_is_read = c.planner.enable_throughput_scaling;
    settings.behind_gateway = c.gateway.enabled();
    settings.ttft_target = [&service = parts.service] { return service.planner().config().ttft; };
    settings.log = [](bool warning, const std::string& text) {
        spdlog::log(warning ? spdlog::level::warn : spdlog::level::info, "frontend: {}", text);
    };
    traffic::ScrapeLoopOptions options{.interval = in_ms(c.traffic.scrape_interval),
                                       .timeout = in_ms(c.traffic.query_timeout),
                                       .random = random_part};
    traffic::FrontendTargets targets{c.traffic.scrape_urls};
    if (!targets.urls.empty()) {
        options.http.headers = headers_of(c.traffic);  // discovered addresses get no credentials
        options.http.tls = tls_of(c.metrics);
    } else if (reads_traffic(loaded)) {
        return traffic::query_frontends(io, prometheus_of(c), options.interval, std::move(settings),
                                        parts.service);
    } else if (c.traffic.discover_frontend && parts.frontend_service) {
        auto pods = pods_of(io, c, *parts.frontend_service);
        if (!pods) return tl::unexpected{pods.error()};
        targets.candidates = std::move(*pods);
    } else if (c.traffic.discover_frontend && parts.roster != nullptr &&
               c.discovery.backend != DiscoveryBackend::kubernetes) {
        targets.candidates = beside_workers(*parts.roster, c.traffic.frontend_port);
    } else {
        return nullptr;
    }
    return traffic::scrape_frontends(io, parts.clock, std::move(targets), std::move(options),
                                     std::move(settings), parts.service);
}

std::function<runtime::FrontendView()> view_of(std::shared_ptr<traffic::FrontendSource> source) {
    if (!source) return {};
    return [source = std::move(source)] {
        traffic::FrontendStatus status = source->status();
        return runtime::FrontendView{source->description(), status.read, std::move(status.problem),
                                     std::move(status.wakes_on), status.quiet_for};
    };
}

}  // namespace

std::vector<std::string> traffic_problems(const AppConfig& c) {
    std::vector<std::string> problems = gateway_problems(c);
    for (std::string& problem : async_problems(c)) problems.push_back(std::move(problem));
    for (const std::string& url : c.traffic.scrape_urls) {
        if (const auto parsed = net::parse_url(url); !parsed)
            problems.push_back("traffic.scrape_urls: " + parsed.error().message);
    }
    if (const auto parsed = net::parse_url(c.metrics.pulling_endpoint); !parsed)
        problems.push_back("metric_pulling_prometheus_endpoint: " + parsed.error().message);
    if (!c.traffic.accept_length) return problems;
    if (c.planner.preset == Preset::dynamo) {
        problems.emplace_back(
            "traffic.accept_length: is not supported with preset dynamo, which uses the queries of Dynamo "
            "1.1's planner");
    } else if (!c.traffic.scrape_urls.empty()) {
        problems.emplace_back(
            "traffic.accept_length: requires engine metrics from Prometheus; set "
            "metric_pulling_prometheus_endpoint instead of traffic.scrape_urls");
    } else if (c.deployment.backend == Backend::mocker) {
        problems.emplace_back("traffic.accept_length: backend mocker does not support speculative decoding");
    }
    return problems;
}

std::vector<std::string> traffic_warnings(const LoadedConfig& loaded) {
    const AppConfig& c = loaded.config;
    const auto is_unverified = [](const std::string& url, const net::TlsOptions& tls) {
        return tls.insecure && net::parse_url(url).value_or(net::Url{}).tls;
    };
    const std::string credential = credential_setting(c);
    const std::string gateway = c.gateway.prometheus_url.value_or("");
    std::vector<std::string> warnings;
    if (!credential.empty() && (is_unverified(c.metrics.pulling_endpoint, tls_of(c.metrics)) ||
                                is_unverified(gateway, gateway_prometheus_of(loaded).tls)))
        warnings.push_back(credential +
                           ": is sent without verifying the server's certificate; set "
                           "metric_pulling_prometheus_ssl_verify: true");
    const bool has_login =
        !credential.empty() || !c.traffic.headers.empty() || !c.metrics.pulling_query_params.empty();
    if (has_login && !gateway.empty() && !c.gateway.token_file && !gateway_shares_login(loaded))
        warnings.emplace_back(
            "gateway.prometheus_url: the credentials, headers and query parameters of the traffic source are "
            "not sent, "
            "because metric_pulling_prometheus_endpoint names another server; if this one needs a token, set "
            "gateway.token_file");
    return warnings;
}

Result<void> check_traffic_certificates(const LoadedConfig& loaded) {
    const AppConfig& c = loaded.config;
    if (const auto token = load_credentials({"gateway", c.gateway.tls_ca, c.gateway.token_file}); !token)
        return tl::unexpected{token.error()};
    if (const auto token = load_credentials({"llm_d_async", std::nullopt, c.llm_d_async.token_file}); !token)
        return tl::unexpected{token.error()};
    if (!reads_traffic(loaded) || !c.metrics.pulling_ca_bundle) return {};
    std::vector<std::string> urls = c.traffic.scrape_urls;
    if (urls.empty()) urls.push_back(c.metrics.pulling_endpoint);
    // traffic_problems() reports a URL that does not parse.
    const auto is_https = [](const std::string& url) { return net::parse_url(url).value_or(net::Url{}).tls; };
    if (std::ranges::none_of(urls, is_https)) return {};
    if (const auto tls = net::make_tls_context(tls_of(c.metrics)); !tls)
        return failure("traffic: " + tls.error().message);
    return {};
}

Result<LiveTraffic> open_traffic(boost::asio::io_context& io, const LoadedConfig& loaded,
                                 const TrafficParts& parts) {
    LiveTraffic out;
    if (reads_traffic(loaded)) {
        auto source = open(io, loaded.config, series_of(loaded, parts.roster), parts.clock);
        if (!source) return failure("traffic: " + source.error().message);
        out.source = std::make_unique<LoggedTraffic>(std::move(*source));
    }
    auto frontend = open_frontend(io, loaded, parts);
    if (!frontend) return failure("traffic: " + frontend.error().message);
    out.frontend = view_of(std::move(*frontend));
    auto gateway = open_gateway(io, loaded.config, gateway_prometheus_of(loaded), parts.clock, parts.service);
    if (!gateway) return failure("gateway: " + gateway.error().message);
    out.gateway = view_of(std::move(gateway->source));
    out.push = std::move(gateway->push);
    return out;
}

void say_source(const port::TrafficSource* source) {
    if (source != nullptr) {
        spdlog::info("traffic: {}", source->description());
    } else {
        spdlog::info("traffic: no source configured; scaling on engine metrics only");
    }
}

}  // namespace dynaplan::app
