// The whole configuration of the program: what the core reads, Dynamo's other fields, and our own sections
// beside them. Plain structs with their defaults; app/config/config_load fills them, each part of the program
// gets its own.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/config.hpp"
#include "decision/coordinator.hpp"
#include "schedule/entry.hpp"
#include "wire/trace/request_options.hpp"

namespace dynaplan::app {

// An enum of the configuration has enum_words(): its values as they are written, in its order.
template <class E>
std::string_view enum_word(E value) {
    return enum_words(value)[static_cast<std::size_t>(value)];
}

enum class DeployedBy : std::uint8_t { kubernetes, virtual_connector, global_planner };
constexpr auto enum_words(DeployedBy) { return std::array{"kubernetes", "virtual", "global-planner"}; }
enum class Backend : std::uint8_t { vllm, sglang, trtllm, mocker };
constexpr auto enum_words(Backend) { return std::array{"vllm", "sglang", "trtllm", "mocker"}; }

// Dynamo's fields about the deployment.
struct DeploymentConfig {
    DeployedBy environment = DeployedBy::virtual_connector;
    std::string dynamo_namespace = "dynamo";
    Backend backend = Backend::vllm;
    std::optional<std::string> model_name;
    std::optional<std::string> global_planner_namespace;
    std::optional<std::string> graph_name;     // DYN_PARENT_DGD_K8S_NAME, not a field
    std::optional<std::string> pod_namespace;  // POD_NAMESPACE, not a field
    std::optional<std::string> pod_name;       // POD_NAME, not a field
    // Where the workers of the newest generation register, as the graph says; empty: in dynamo_namespace.
    std::optional<std::string> worker_namespace;  // not a field
    std::optional<std::string> log_dir;           // without effect, in Dynamo too
    std::int64_t load_metric_samples = 10;        // without effect, in Dynamo too
};

enum class TrafficMetrics : std::uint8_t { frontend, router };
constexpr auto enum_words(TrafficMetrics) { return std::array{"frontend", "router"}; }

// Where traffic is read, and where our metrics are shown.
struct MetricsConfig {
    std::string pulling_endpoint =
        "http://prometheus-kube-prometheus-prometheus.monitoring.svc.cluster.local:9090";
    std::optional<std::string> pulling_token;
    std::optional<std::string> pulling_token_file;
    bool pulling_ssl_verify = true;  // false in Dynamo
    std::map<std::string, std::string> pulling_query_params;
    std::optional<std::string> pulling_ca_bundle;
    std::optional<double> pulling_request_timeout_s;
    TrafficMetrics throughput_source = TrafficMetrics::frontend;
    std::optional<std::string> warmup_trace;  // a file, a glob or a folder: traffic before the first tick
    std::optional<std::string> profile_results_dir;  // or the name of a pre-swept configuration
    std::int64_t reporting_port = 0;                 // 0: no listener beside http.listen
};

// How traffic is read, beside Dynamo's own fields.
struct TrafficConfig {
    std::vector<std::string> scrape_urls;  // not empty: these pages instead of Prometheus
    Seconds scrape_interval{2.0};
    bool discover_frontend = true;
    std::int64_t frontend_port = 8000;
    Seconds query_timeout{1.0};
    std::int64_t self_check_windows = 3;
    bool accept_length = false;
    std::vector<std::string> policy_classes;     // that count as demand; empty: all
    std::map<std::string, std::string> headers;  // sent with every request
    std::optional<std::string> username;         // basic authentication
    std::optional<std::string> password;
};

enum class GatewayPreset : std::uint8_t { none, haproxy, envoy, llm_d, vllm_router, sglang };
constexpr auto enum_words(GatewayPreset) {
    return std::array{"none", "haproxy", "envoy", "llm-d", "vllm-router", "sglang"};
}
// A gateway in front of the engines. At most one of scrape_urls, prometheus_url and push is set.
// A processor of llm-d-async that dispatches batch work.
struct AsyncConfig {
    std::optional<std::string> url;
    std::optional<std::string> pool;
    std::int64_t batch_size = 10;
    std::optional<std::string> token_file;
    bool operator==(const AsyncConfig&) const = default;
};

struct GatewayConfig {
    GatewayPreset preset = GatewayPreset::none;
    std::vector<std::string> scrape_urls;
    std::optional<std::string> prometheus_url;
    bool push = false;
    Seconds interval{1.0};
    std::optional<std::string> token_file;
    std::optional<std::string> tls_ca;
    std::map<std::string, std::string> labels;
    std::optional<std::string> waiting;  // series
    std::optional<std::string> rejected;
    std::optional<std::string> requests;
    std::optional<std::string> present;
    std::vector<std::string> priorities;       // that count as demand
    std::optional<std::string> waiting_query;  // PromQL
    std::optional<std::string> rejected_rate_query;
    std::optional<std::string> request_rate_query;

    [[nodiscard]] bool enabled() const { return !scrape_urls.empty() || prometheus_url || push; }
    [[nodiscard]] bool has_queries() const {
        return waiting_query || rejected_rate_query || request_rate_query;
    }
};

struct ReportConfig {
    std::optional<double> interval_hours = 24.0;  // empty: no periodic reports
    std::string output_dir = "./planner_reports";
    std::optional<std::string> filename;
    bool write_gzip_log = true;
    std::optional<std::int64_t> dashboard_port;  // opened only when it is written
};

enum class Transport : std::uint8_t { zmq, nats };
constexpr auto enum_words(Transport) { return std::array{"zmq", "nats"}; }
enum class Plane : std::uint8_t { engine, event };
constexpr auto enum_words(Plane) { return std::array{"engine", "event"}; }

struct BusEndpoint {
    std::string url;                                      // empty with file
    std::optional<Role> role;                             // empty: from the component, else from the mode
    std::optional<std::string> worker_id = std::nullopt;  // for discovery.backend static: who reports there
    std::optional<std::string> pool = std::nullopt;
    std::optional<std::string> file = std::nullopt;  // that lists addresses
    bool operator==(const BusEndpoint&) const = default;
};
struct BusConfig {
    Transport transport = Transport::zmq;
    Plane plane = Plane::engine;
    std::string server = "nats://localhost:4222";
    // NATS: the first of these that is given is used.
    std::optional<std::string> username;
    std::optional<std::string> password;
    std::optional<std::string> token;
    std::optional<std::string> nkey;
    std::optional<std::string> credentials_file;
    std::optional<std::string> tls_ca;
    std::optional<std::string> tls_client_cert;
    std::optional<std::string> tls_client_key;
    bool tls_insecure = false;
    // ZeroMQ behind brokers: their addresses as text, or found by discovery.
    std::optional<std::string> broker;
    bool broker_enabled = false;
    bool broker_drop_repeats = true;
    std::vector<BusEndpoint> endpoints;
};

// Engines to scrape. Exactly one of url, file, service and workers is set.
struct ScrapeEntry {
    std::optional<std::string> url{};
    std::optional<std::string> file{};
    std::optional<std::string> service{};
    std::optional<std::string> port{};  // of the Service's endpoints: a name, a number or a range of numbers
    std::optional<Role> role{};
    std::optional<std::string> worker_id{};          // with url; empty: HOST:PORT
    std::optional<std::string> path{};               // with service or workload
    std::optional<std::int64_t> pods_per_replica{};  // likewise
    std::optional<std::string> workers{};            // the URL of a router's list
    std::optional<std::string> token_file{};         // for that URL
    std::optional<bool> trust_workers{};             // the listed addresses get scrape.token_file
    std::string pool{};                              // not a field: the pool that lists this target, if any
    std::optional<std::string> workload{};           // KIND/NAME: its own pods, which also take port and path
    bool operator==(const ScrapeEntry&) const = default;
};
struct ScrapeConfig {
    std::vector<ScrapeEntry> targets;  // with those of the pools; not empty: replaces the bus and discovery
    Seconds interval{1.0};
    Seconds timeout{2.0};
    std::optional<std::string> token_file;
    std::optional<std::string> tls_ca;
    std::optional<double> input_length;
    // No setting: the batch limits that were taken from the engines' arguments. A page overrides those.
    PerRole<Capabilities> implied_limits{};
};

// A worker of the static list: who runs, apart from where reports come from.
struct ListedWorker {
    std::string worker_id;        // decimal text, as its reports hold it
    std::optional<Role> role;     // empty: the mode's only one
    std::int64_t rank_first = 0;  // data-parallel ranks
    std::int64_t ranks = 1;
    Capabilities capabilities;  // what is not given is as for its role
    std::optional<std::string> pool{};
    bool operator==(const ListedWorker&) const = default;
};
enum class DiscoveryBackend : std::uint8_t { engines, static_list, file, etcd, kubernetes };
constexpr auto enum_words(DiscoveryBackend) {
    return std::array{"engines", "static", "file", "etcd", "kubernetes"};
}
struct DiscoveryConfig {
    DiscoveryBackend backend = DiscoveryBackend::engines;
    std::optional<std::string> path;  // root of the file backend
    // Where the workers of a role register, COMPONENT or COMPONENT/ENDPOINT; empty: as their backend does.
    PerRole<std::optional<std::string>> components;
    std::vector<ListedWorker> workers;  // of the static backend
};

enum class StoreKind : std::uint8_t { file, memory, etcd };
constexpr auto enum_words(StoreKind) { return std::array{"file", "memory", "etcd"}; }
struct DecisionsConfig {
    StoreKind store = StoreKind::file;
    std::string path = "decisions";
    Seconds timeout{1800.0};
    decision::TimeoutFrom timeout_from = decision::TimeoutFrom::publication;
    Seconds check_interval{10.0};
    bool attach_lease = false;  // etcd: the planner's keys end with its lease

    [[nodiscard]] decision::CoordinatorConfig coordinator() const { return {timeout_from, timeout}; }
};

struct EtcdConfig {
    std::vector<std::string> endpoints{"http://127.0.0.1:2379"};
    Seconds lease_ttl{10.0};
    std::optional<std::string> username;
    std::optional<std::string> password;
    std::optional<std::string> ca;
    std::optional<std::string> client_cert;
    std::optional<std::string> client_key;
};

enum class GraphVersion : std::uint8_t { automatic, v1alpha1, v1beta1 };
constexpr auto enum_words(GraphVersion) { return std::array{"auto", "v1alpha1", "v1beta1"}; }
enum class WorkerUnit : std::uint8_t { pod, container };
constexpr auto enum_words(WorkerUnit) { return std::array{"pod", "container"}; }
// For environment kubernetes, and for the discovery backend of that name.
struct KubernetesConfig {
    std::optional<std::string> graph;  // empty: DeploymentConfig::graph_name
    std::optional<std::string> name_space;
    GraphVersion api_version = GraphVersion::automatic;
    std::optional<std::string> kubeconfig;  // empty: the pod's own credentials
    Seconds poll_interval{5.0};
    Seconds request_timeout{10.0};
    Seconds start_timeout{120.0};
    std::optional<bool> shrink_when_not_ready;  // empty: as the preset has it
    std::optional<bool> count_nodes;            // likewise
    WorkerUnit discovery_mode = WorkerUnit::pod;
    std::optional<bool> leader_election;    // empty: when the Lease may be used
    std::optional<std::string> lease_name;  // empty: derived from the graph's name
    Seconds lease_duration{15.0};
    PerRole<std::optional<std::string>> workloads;  // KIND/NAME, scaled instead of a graph
    std::optional<bool> pod_deletion_cost;          // empty: under the default policy
    bool whole_nodes = false;
    Seconds unschedulable_grace{300.0};  // most nodes that an autoscaler orders join within this time
    bool watch_nodes = false;
    bool grove_scale_to_zero = false;
    std::vector<std::string> discover_namespaces;  // "*": all; empty: no models are discovered
    std::int64_t max_models = 250;
    std::int64_t max_models_per_namespace = 100;
    std::vector<std::string> gpu_resources;  // they count as GPUs, besides the known ones
};

struct HttpConfig {
    std::string listen = "127.0.0.1:9086";  // "off": no server
    std::optional<std::string> token_file;
    std::optional<std::string> lease_token_dir;
    std::vector<std::string> allowed_hosts;   // accepted in the Host header, besides loopback names
    std::optional<std::int64_t> system_port;  // Dynamo's probes and runtime reconfiguration
    bool enable_runtime_reconfiguration = false;
    std::optional<std::string> runtime_warmup_trace_dir;
};

struct JournalConfig {
    std::optional<std::string> dir = "journal";  // empty: no journal
    std::int64_t segment_mb = 256;
    Seconds segment_age{3600.0};
    std::int64_t kept_mb = 4096;
    bool compress = true;
};

// When stored data is deleted. Empty: never.
struct RetentionConfig {
    std::optional<double> reports_mb = 512.0;
    std::optional<double> removed_models_days = 35.0;    // longer than the load history reaches back
    std::optional<double> removed_ledgers_days = 401.0;  // as long as a ledger reaches back
};

// The planner that owns the GPUs, for environment global-planner.
struct GlobalPlannerPlace {
    std::optional<std::string> url;
    std::optional<std::string> token_file;
    Seconds timeout{30.0};
};

// A pool of a graph that nobody can be asked about.
struct ListedPool {
    std::string graph;  // NAMESPACE/NAME
    std::optional<Role> role;
    std::int64_t replicas = 0;  // at the very first start
    std::int64_t gpus = 0;      // of one replica
    bool operator==(const ListedPool&) const = default;
};
// Answering the scale requests of other planners. Counts of GPUs: -1 for no bound.
struct ScaleRequestsConfig {
    bool enabled = false;
    std::vector<std::string> managed_namespaces{"*"};  // "*": any; empty: none
    std::vector<std::string> trusted_namespaces;
    std::int64_t max_total_gpus = -1;
    std::int64_t min_total_gpus = -1;
    Seconds intent_cache_ttl{360.0};
    bool no_operation = false;
    std::string path = "scale-requests/granted.json";
    std::vector<ListedPool> pools;
};

enum class LogFormat : std::uint8_t { text, json };
constexpr auto enum_words(LogFormat) { return std::array{"text", "json"}; }
enum class LogLevel : std::uint8_t { info, warning, error };
constexpr auto enum_words(LogLevel) { return std::array{"info", "warning", "error"}; }
struct LogConfig {
    LogFormat format = LogFormat::text;
    LogLevel level = LogLevel::info;  // and worse
};

// Overrides for reading load_predictor_warmup_trace. Unset values are detected.
struct WarmupConfig : wire::RequestTraceOptions {
    // For a Prometheus URL.
    std::optional<std::string> period;
    std::optional<std::string> selector;
    bool operator==(const WarmupConfig&) const = default;
};

// Where the replicas of a pool run, and how its engines are found.
struct PoolPlace {
    std::string name;
    std::optional<std::string> workload{};   // KIND/NAME
    std::optional<std::string> component{};  // of a Dynamo graph
    std::vector<ScrapeEntry> targets{};
    Capabilities capabilities{};  // of its engines; what is not given is as for its role
    bool prepaid = false;
    std::optional<std::string> gpu_type{};
    bool operator==(const PoolPlace&) const = default;
};

// Of one replica for an hour, where its pool has no price.
struct PriceConfig {
    std::optional<double> replica;
    std::optional<double> prefill;  // overrides `replica` for that role
    bool prepaid = false;
    std::optional<std::string> baseline{};           // of the saving; see ledger::parse_baseline
    std::optional<double> gpu{};                     // of one GPU, where none of the above is given
    std::map<std::string, std::string> gpu_types{};  // likewise, by type

    [[nodiscard]] std::optional<double> of(Role role) const {
        return role == Role::prefill && prefill ? prefill : replica;
    }
};

struct AppConfig {
    PlannerConfig planner;
    std::vector<PoolPlace> pools;  // one for each of planner.pools, in the same order
    std::vector<schedule::Entry> schedules;
    DeploymentConfig deployment;
    PriceConfig price;
    std::optional<std::string> gpu_type;          // empty: as the pods say
    std::optional<std::string> prefill_gpu_type;  // overrides it for that role
    MetricsConfig metrics;
    WarmupConfig warmup;
    TrafficConfig traffic;
    GatewayConfig gateway;
    AsyncConfig llm_d_async;
    ReportConfig report;
    BusConfig bus;
    ScrapeConfig scrape;
    DiscoveryConfig discovery;
    DecisionsConfig decisions;
    EtcdConfig etcd;
    KubernetesConfig kubernetes;
    HttpConfig http;
    GlobalPlannerPlace global_planner;
    ScaleRequestsConfig scale_requests;
    JournalConfig journal;
    RetentionConfig retention;
    LogConfig log;

    // With pools, all must be.
    [[nodiscard]] bool is_prepaid() const {
        return price.prepaid || (!pools.empty() && std::ranges::all_of(pools, &PoolPlace::prepaid));
    }
};

// "host:port" split at the last colon; empty when there is no port in 0..65535 or no host.
struct HostPort {
    std::string host;  // without the brackets of an IPv6 address
    std::int64_t port = 0;
};
std::optional<HostPort> host_port(const std::string& listen);
// Agrees with net::is_loopback, which this library does not link.
bool is_loopback(const std::string& host);

}  // namespace dynaplan::app
