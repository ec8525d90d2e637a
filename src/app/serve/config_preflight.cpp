#include "app/serve/config_preflight.hpp"
#include "app/config/config_workloads.hpp"

#include <algorithm>
#include <map>

#include <boost/asio/io_context.hpp>

#include "app/adapters/endpoint_files.hpp"
#include "app/adapters/kube_access.hpp"
#include "app/adapters/live_traffic.hpp"
#include "app/adapters/preflight.hpp"
#include "app/adapters/scrape_parts.hpp"
#include "app/adapters/source_parts.hpp"
#include "app/adapters/watched_file.hpp"
#include "app/config/config_dynamo.hpp"
#include "app/input/warm_up.hpp"
#include "app/serve/live_http.hpp"
#include "net/http/url.hpp"
#include "net/kube/kube_client.hpp"

namespace dynaplan::app {
namespace {

constexpr int cannot_open = 1;
constexpr int wrong_configuration = 2;

// Where a problem applies.
enum class Scope : std::uint8_t { everywhere, this_host };

bool names_no_engines(const AppConfig& config) {
    return config.bus.endpoints.empty() && config.scrape.targets.empty() &&
           config.bus.transport == Transport::zmq && !config.bus.broker &&
           config.discovery.backend == DiscoveryBackend::engines;
}

bool discovers_on_kubernetes(const AppConfig& config) {
    return config.discovery.backend == DiscoveryBackend::kubernetes ||
           std::ranges::any_of(config.scrape.targets,
                               [](const ScrapeEntry& entry) { return entry.service || entry.workload; });
}

// The configuration is for a pod, or for a command such as `replay` that needs no engines.
bool may_run_elsewhere(const AppConfig& config) {
    return config.deployment.environment != DeployedBy::virtual_connector ||
           discovers_on_kubernetes(config) || names_no_engines(config);
}

// Fills in what a pod can supply and drops what needs its files. A problem that remains applies everywhere.
AppConfig without_host_dependencies(const LoadedConfig& loaded) {
    AppConfig config = loaded.config;
    if (names_no_engines(config)) {
        if (!is_given(loaded, "bus.plane")) config.bus.plane = Plane::event;
        if (!is_given(loaded, "discovery.backend")) config.discovery.backend = DiscoveryBackend::kubernetes;
    }
    config.deployment.graph_name.emplace();
    config.deployment.pod_namespace.emplace();
    config.global_planner.url.emplace();
    config.scale_requests.no_operation = true;  // needs no Kubernetes credentials
    for (auto* file : {&config.etcd.ca, &config.etcd.client_cert, &config.etcd.client_key}) file->reset();
    return config;
}

class Checker {
public:
    Checker(const LoadedConfig& loaded, PreflightMode mode, Preflight& result)
        : loaded_{loaded}, config_{loaded.config}, mode_{mode}, result_{result} {}

    void check_process() {
        if (const auto access = open_access(config_); !access)
            refuse(Scope::this_host, access.error().message, cannot_open);
        std::map<std::int64_t, std::string> ports;
        const auto claim = [&](const std::string& field, std::int64_t port) {
            const auto [owner, inserted] = ports.emplace(port, field);
            if (port > 0 && !inserted)
                refuse(Scope::everywhere,
                       field + ": port " + std::to_string(port) + " is already used by " + owner->second +
                           "; choose another",
                       cannot_open);
        };
        // An IPv6 listener can share its port number with an IPv4 one.
        if (const auto api = host_port(config_.http.listen); api && api->host.find(':') == std::string::npos)
            claim("http.listen", api->port);
        claim("metric_reporting_prometheus_port", config_.metrics.reporting_port);
        claim("live_dashboard_port", config_.report.dashboard_port.value_or(0));
    }

    void check_deployment(const Environment& environment) {
        if (loaded_.share) prefix_ = loaded_.share->name + ": ";
        check_sources();
        if (!config_.scrape.targets.empty()) check_scrape();
        check_connector();
        check_kubernetes(environment);
        if (mode_ != PreflightMode::serve) check_warm_up();
        for (const std::string& line : differing_defaults(loaded_)) warn(line);
    }

private:
    void warn(const std::string& message) { result_.warnings.push_back(prefix_ + message); }
    void refuse(Scope scope, const std::string& message, int exit_code = wrong_configuration) {
        const bool defer =
            scope == Scope::this_host && mode_ == PreflightMode::check && may_run_elsewhere(config_);
        (defer ? result_.deferred : result_.problems).push_back(prefix_ + message);
        result_.serve_exit_code = std::max(result_.serve_exit_code, exit_code);
    }

    void check_sources() {
        const std::vector<std::string> general = source_problems(without_host_dependencies(loaded_));
        for (const std::string& problem : source_problems(config_))
            refuse(std::ranges::count(general, problem) > 0 ? Scope::everywhere : Scope::this_host, problem);
        for (const BusEndpoint& endpoint : config_.bus.endpoints) {
            if (endpoint.url.starts_with("inproc://"))
                refuse(Scope::everywhere,
                       "bus.endpoints: inproc:// cannot reach an engine; use tcp:// or ipc://", cannot_open);
            if (!endpoint.file || mode_ == PreflightMode::serve) continue;  // it waits for a valid file
            if (const auto listed = file_channels(config_, endpoint, read_watched_file(*endpoint.file));
                !listed)
                warn("bus.endpoints: " + listed.error().message);
        }
        if (const auto tls = check_traffic_certificates(loaded_); !tls)
            refuse(Scope::this_host, tls.error().message, cannot_open);
        for (const std::string& warning : traffic_warnings(loaded_)) warn(warning);
    }

    void check_scrape() {
        if (const auto loaded =
                load_credentials({"scrape", config_.scrape.tls_ca, config_.scrape.token_file});
            !loaded)
            refuse(Scope::this_host, loaded.error().message, cannot_open);
        for (const ScrapeEntry& entry : config_.scrape.targets) {
            if (const auto loaded = load_credentials({"scrape.targets: workers", {}, entry.token_file});
                !loaded)
                refuse(Scope::this_host, loaded.error().message, cannot_open);
        }
        const auto lacks_role = [](const ScrapeEntry& entry) {
            return !entry.role && !entry.file && !entry.workers;
        };
        if (config_.planner.mode == Mode::disagg && config_.deployment.backend != Backend::sglang &&
            std::ranges::any_of(config_.scrape.targets, lacks_role))
            warn(
                "scrape.targets: mode disagg needs role: prefill or decode, which only SGLang reports "
                "itself; set mode: agg if each engine does both");
        if (mode_ == PreflightMode::serve) return;  // it logs these, and waits for a valid file
        for (const ScrapeEntry& entry : config_.scrape.targets) {
            if (!entry.file) continue;
            if (const auto targets = file_targets(*entry.file, read_watched_file(*entry.file)); !targets)
                warn("scrape.targets: " + targets.error().message);
        }
    }

    void check_connector() {
        const DeployedBy connector = config_.deployment.environment;
        if (config_.planner.enable_power_awareness && connector != DeployedBy::kubernetes) {
            refuse(is_given(loaded_, "environment") ? Scope::everywhere : Scope::this_host,
                   "enable_power_awareness: the power budget needs environment: kubernetes, where the graph "
                   "gives the power caps; elsewhere use max_gpu_budget");
        }
        if (connector != DeployedBy::global_planner) return;
        if (!config_.planner.pools.empty()) {
            refuse(Scope::everywhere,
                   "pools: environment global-planner sends one count for each role, and cannot carry pools; "
                   "use environment kubernetes or virtual, or remove pools");
        }
        if (!config_.global_planner.url) {
            warn(
                "environment global-planner: the global planner must be Dynaplan with "
                "scale_requests.enabled; Dynamo's GlobalPlanner has no HTTP address");
        } else if (const auto url = net::parse_url(*config_.global_planner.url); !url) {
            refuse(Scope::everywhere, "global_planner.url: " + url.error().message, cannot_open);
        }
    }

    void check_kubernetes(const Environment& environment) {
        const bool scales_graph = config_.deployment.environment == DeployedBy::kubernetes;
        if (!scales_graph && !discovers_on_kubernetes(config_)) return;
        if (scales_graph && !scales_workloads(config_) && !config_.kubernetes.graph &&
            !config_.deployment.graph_name) {
            refuse(Scope::this_host,
                   "environment kubernetes needs the name of the DynamoGraphDeployment in "
                   "DYN_PARENT_DGD_K8S_NAME or kubernetes.graph; to scale a plain workload, set "
                   "kubernetes.decode_workload; to use an external scheduler, set "
                   "environment: virtual");
        }
        const int exit_code = scales_graph ? wrong_configuration : cannot_open;
        const auto access = kube_access(config_.kubernetes, environment);
        if (!access) {
            refuse(Scope::this_host, access.error().message, exit_code);
            return;
        }
        for (const std::string& warning : access->warnings) warn(warning);
        boost::asio::io_context never_run;
        const auto client =
            net::KubeClient::create(never_run, *access, kube_client_options(config_.kubernetes));
        if (!client) refuse(Scope::this_host, "kubernetes: " + client.error().message, exit_code);
    }

    void check_warm_up() {
        auto warm_up = read_warm_up(config_, nullptr);
        if (!warm_up) {
            const bool names_files = config_.metrics.profile_results_dir || config_.metrics.warmup_trace;
            refuse(names_files ? Scope::this_host : Scope::everywhere, warm_up.error().message);
            return;
        }
        for (const std::string& line : warm_up->warnings) warn(line);
        warm_up->windows.clear();  // fitting forecasts is slow and cannot fail
        plan::Planner planner{config_.planner};
        if (const auto used = warm_up->give_to(planner); !used)
            refuse(Scope::this_host, used.error().message);
    }

    const LoadedConfig& loaded_;
    const AppConfig& config_;
    PreflightMode mode_;
    Preflight& result_;
    std::string prefix_;
};

}  // namespace

Preflight preflight(const LoadedDeployments& loaded, const Environment& environment, PreflightMode mode) {
    Preflight result;
    Checker{loaded.first(), mode, result}.check_process();
    if (loaded.defaults) Checker{loaded.defaults->loaded, mode, result}.check_deployment(environment);
    for (const LoadedConfig& deployment : loaded.list)
        Checker{deployment, mode, result}.check_deployment(environment);
    return result;
}

}  // namespace dynaplan::app
