// The typed rows beside the core's. Sources: Dynamo's PlannerConfig and environment variables (April and
// August 2026), and the design's sections 6 to 8 for ours.
#include "app/config/config_table.hpp"
#include "core/fields/config_field_row.hpp"

namespace dynaplan::fields {

template <>
struct Names<app::DeployedBy> {
    static constexpr std::array<std::string_view, 3> list{"kubernetes", "virtual", "global-planner"};
};
template <>
struct Names<app::Backend> {
    static constexpr std::array<std::string_view, 4> list{"vllm", "sglang", "trtllm", "mocker"};
};
template <>
struct Names<app::TrafficMetrics> {
    static constexpr std::array<std::string_view, 2> list{"frontend", "router"};
};
template <>
struct Names<app::Transport> {
    static constexpr std::array<std::string_view, 2> list{"zmq", "nats"};
};
template <>
struct Names<app::Plane> {
    static constexpr std::array<std::string_view, 2> list{"engine", "event"};
};
template <>
struct Names<app::DiscoveryBackend> {
    static constexpr std::array<std::string_view, 5> list{"engines", "static", "file", "etcd", "kubernetes"};
};
template <>
struct Names<app::StoreKind> {
    static constexpr std::array<std::string_view, 3> list{"file", "memory", "etcd"};
};
template <>
struct Names<app::LogFormat> {
    static constexpr std::array<std::string_view, 2> list{"text", "json"};
};
template <>
struct Names<app::LogLevel> {
    static constexpr std::array<std::string_view, 3> list{"info", "warning", "error"};
};
template <>
struct Names<app::TimeoutFrom> {
    static constexpr std::array<std::string_view, 2> list{"publication", "first_refusal"};
};

}  // namespace dynaplan::fields

namespace dynaplan::app {
namespace {

using fields::Traits;
using C = AppConfig;
constexpr double year_s = 31'536'000.0;
constexpr double port_max = 65535;

template <auto... path>
AppField row(std::string_view section, std::string_view name, Traits traits, std::string_view help) {
    return fields::row_of<AppConfig, path...>(section, name, std::move(traits), help);
}

std::vector<AppField> deployment_rows() {
    using D = DeploymentConfig;
    return {
        row<&C::deployment, &D::environment>("", "environment", {},
                                             "Who runs the fleet. Default: kubernetes when "
                                             "DYN_PARENT_DGD_K8S_NAME is set or under preset dynamo, "
                                             "else virtual."),
        row<&C::deployment, &D::dynamo_namespace>("", "namespace", {.environment = "DYN_NAMESPACE"},
                                                  "Dynamo namespace of the deployment."),
        row<&C::deployment, &D::backend>(
            "", "backend", {}, "Engine, which gives the names of its components and so their roles."),
        row<&C::deployment, &D::model_name>(
            "", "model_name", {},
            "Model whose traffic counts, as the metrics' label has it in any case; null "
            "for all models of the namespace."),
        row<&C::deployment, &D::global_planner_namespace>("", "global_planner_namespace", {},
                                                          "Namespace of the global planner, for environment "
                                                          "global-planner."),
        row<&C::deployment, &D::log_dir>("", "log_dir", {}, "Accepted and without effect, as in Dynamo."),
        row<&C::deployment, &D::load_metric_samples>("", "load_metric_samples",
                                                     {.minimum = 0, .maximum = 1e9},
                                                     "Accepted and without effect, as in Dynamo."),
    };
}

std::vector<AppField> metric_rows() {
    using M = MetricsConfig;
    return {
        row<&C::metrics, &M::pulling_endpoint>(
            "", "metric_pulling_prometheus_endpoint", {.environment = "PROMETHEUS_ENDPOINT"},
            "Prometheus that knows the traffic. Giving it makes a traffic source."),
        row<&C::metrics, &M::pulling_token>("", "metric_pulling_prometheus_token",
                                            {.secret = true, .environment = "PROMETHEUS_TOKEN"},
                                            "Bearer token for it, read once."),
        row<&C::metrics, &M::pulling_token_file>("", "metric_pulling_prometheus_token_file",
                                                 {.environment = "PROMETHEUS_TOKEN_FILE"},
                                                 "File with the bearer token, read for each request; it "
                                                 "comes before metric_pulling_prometheus_token."),
        row<&C::metrics, &M::pulling_ssl_verify>("", "metric_pulling_prometheus_ssl_verify",
                                                 {.environment = "PROMETHEUS_SSL_VERIFY"},
                                                 "Check the server's certificate."),
        row<&C::metrics, &M::pulling_ca_bundle>("", "metric_pulling_prometheus_ca_bundle",
                                                {.environment = "PROMETHEUS_CA_BUNDLE"},
                                                "Certificates to check it with; an existing file."),
        row<&C::metrics, &M::pulling_request_timeout_s>(
            "", "metric_pulling_prometheus_request_timeout_seconds",
            {.unit = "s",
             .minimum = 0,
             .above_minimum = true,
             .maximum = 3600,
             .environment = "DYN_PLANNER_PROMETHEUS_REQUEST_TIMEOUT_SECONDS"},
            "Sets traffic.query_timeout_s and raises traffic_wait_s to fit, unless those are given."),
        row<&C::metrics, &M::throughput_source>("", "throughput_metrics_source", {},
                                                "Whose counters give the traffic."),
        row<&C::metrics, &M::profile_results_dir>(
            "", "profile_results_dir", {},
            "A profile of one engine, from which the models begin and throughput_method: interpolation "
            "sizes: the "
            "folder of a sweep, or the name of a pre-swept configuration (docs/profiles.md)."),
        row<&C::metrics, &M::warmup_trace>("", "load_predictor_warmup_trace", {},
                                           "Requests of the past, from which the forecasts begin: a file, a "
                                           "glob (** goes through folders) or "
                                           "a folder. docs/traces.md lists the formats."),
        row<&C::metrics, &M::reporting_port>(
            "", "metric_reporting_prometheus_port",
            {.unit = "port", .minimum = 0, .maximum = port_max, .environment = "PLANNER_PROMETHEUS_PORT"},
            "Above 0: a second listener on all addresses, for /metrics, /healthz and /readyz only."),
    };
}

std::vector<AppField> traffic_rows() {
    using T = TrafficConfig;
    return {
        row<&C::traffic, &T::query_timeout>(
            "traffic", "query_timeout_s", {.unit = "s", .minimum = 0, .above_minimum = true, .maximum = 3600},
            "Time for one query or page; it is tried again while traffic_wait_s lasts."),
        row<&C::traffic, &T::self_check_windows>("traffic", "self_check_windows",
                                                 {.unit = "windows", .minimum = 1, .maximum = 1e6},
                                                 "Windows without a single matching series until the field "
                                                 "that selects them is named; also until a "
                                                 "page that cannot be read is left out."),
        row<&C::traffic, &T::username>("traffic", "username", {.environment = "DYNAPLAN_TRAFFIC_USERNAME"},
                                       "User for basic authentication at Prometheus or traffic.scrape_urls."),
        row<&C::traffic, &T::password>("traffic", "password",
                                       {.secret = true, .environment = "DYNAPLAN_TRAFFIC_PASSWORD"},
                                       "Password of that user."),
        row<&C::traffic, &T::accept_length>(
            "traffic", "accept_length", {},
            "Also ask Prometheus how many tokens a pass yields with speculative decoding (the engines' own "
            "metrics): ITL is the time of a pass divided by it."),
    };
}

std::vector<AppField> report_rows() {
    using R = ReportConfig;
    return {
        row<&C::report, &R::interval_hours>(
            "", "report_interval_hours", {.unit = "h", .minimum = 0, .above_minimum = true, .maximum = 1e6},
            "How often `serve` writes a report of the time since the last one; null for never. `dynaplan "
            "report` "
            "makes one of the journal at any time."),
        row<&C::report, &R::output_dir>("", "report_output_dir", {}, "Folder of the reports."),
        row<&C::report, &R::filename>(
            "", "report_filename", {},
            "Fixed name of the report, written over each time; null for a name with time "
            "and number."),
        row<&C::report, &R::write_gzip_log>("", "report_write_gzip_log", {},
                                            "Write the report's numbers beside it as compressed JSON lines."),
        row<&C::report, &R::dashboard_port>("", "live_dashboard_port",
                                            {.unit = "port", .minimum = 0, .maximum = port_max},
                                            "A listener of its own for the dashboard, which http.listen "
                                            "serves too; opened only when this is written, "
                                            "on the same address."),
    };
}

std::vector<AppField> bus_rows() {
    using B = BusConfig;
    using Components = PerRole<std::optional<std::string>>;
    return {
        row<&C::bus, &BusConfig::transport>("bus", "transport", {.environment = "DYN_EVENT_PLANE"},
                                            "How the engines' reports arrive."),
        row<&C::bus, &BusConfig::plane>(
            "bus", "plane", {},
            "engine: the raw frames of each engine. event: Dynamo's event plane, with "
            "endpoints found by discovery or listed; the default without bus.endpoints in a Dynamo "
            "deployment (docs/guides/dynamo.md)."),
        row<&C::bus, &BusConfig::server>(
            "bus", "server", {.environment = "NATS_SERVER"},
            "NATS server, or several with commas between, which are tried in turn."),
        row<&C::bus, &B::username>(
            "bus", "username", {.environment = "NATS_AUTH_USERNAME"},
            "NATS user; together with the password. Without any way to log in: user, user."),
        row<&C::bus, &B::password>("bus", "password", {.secret = true, .environment = "NATS_AUTH_PASSWORD"},
                                   "Password of that user."),
        row<&C::bus, &B::token>("bus", "token", {.secret = true, .environment = "NATS_AUTH_TOKEN"},
                                "NATS token, where no user is given."),
        row<&C::bus, &B::nkey>("bus", "nkey", {.secret = true, .environment = "NATS_AUTH_NKEY"},
                               "NATS nkey seed, where neither is given."),
        row<&C::bus, &B::credentials_file>("bus", "credentials_file",
                                           {.environment = "NATS_AUTH_CREDENTIALS_FILE"},
                                           "NATS credentials file, where none of these is given."),
        row<&C::bus, &B::tls_ca>("bus", "tls_ca", {.environment = "NATS_TLS_CA_CERT_PATH"},
                                 "File with the certificates to trust, for a tls:// server."),
        row<&C::bus, &B::tls_client_cert>("bus", "tls_client_cert",
                                          {.environment = "NATS_TLS_CLIENT_CERT_PATH"},
                                          "Client certificate file for a NATS server that verifies clients."),
        row<&C::bus, &B::tls_client_key>("bus", "tls_client_key", {.environment = "NATS_TLS_CLIENT_KEY_PATH"},
                                         "Private key file of that certificate."),
        row<&C::bus, &B::tls_insecure>("bus", "tls_insecure", {.environment = "NATS_TLS_INSECURE"},
                                       "Do not check the certificate of a tls:// server."),
        row<&C::bus, &B::broker>(
            "bus", "broker", {.environment = "DYN_ZMQ_BROKER_URL"},
            "Brokers of the event plane over ZeroMQ: xsub=URL[;URL...],xpub=URL[;URL...]."),
        row<&C::bus, &B::broker_enabled>(
            "bus", "broker_enabled", {.environment = "DYN_ZMQ_BROKER_ENABLED"},
            "The event plane over ZeroMQ goes through brokers, which discovery finds."),
        row<&C::bus, &B::broker_drop_repeats>("bus", "broker_drop_repeats", {},
                                              "With several brokers: drop what comes again by publisher and "
                                              "sequence. Off for publishers of April, "
                                              "whose ranks share both."),
        row<&C::discovery, &DiscoveryConfig::backend>(
            "discovery", "backend", {.environment = "DYN_DISCOVERY_BACKEND"},
            "How engines are found: those that report (engines), those listed at discovery.workers or "
            "with a worker_id at bus.endpoints (static), Dynamo's files, etcd, or the workers' objects on "
            "Kubernetes. ETCD_ENDPOINTS without a configured bus selects etcd."),
        row<&C::discovery, &DiscoveryConfig::path>(
            "discovery", "path", {.environment = "DYN_FILE_KV"},
            "Root folder of the file backend; null: dynamo_store_kv in the "
            "folder for temporary files."),
        row<&C::discovery, &DiscoveryConfig::components, &Components::prefill>(
            "discovery.components", "prefill", {},
            "Component of the prefill workers, or component/endpoint, on the event plane and in discovery; "
            "null: the one that backend gives, and its endpoint generate."),
        row<&C::discovery, &DiscoveryConfig::components, &Components::decode>(
            "discovery.components", "decode", {}, "The same of the decode or aggregated workers."),
    };
}

std::vector<AppField> decision_rows() {
    using D = DecisionsConfig;
    using E = EtcdConfig;
    return {
        row<&C::decisions, &D::store>(
            "decisions", "store", {},
            "Where decisions are kept: a file (the default), memory (tests), or etcd, "
            "which brings leader election. environment: virtual with ETCD_ENDPOINTS selects etcd unless a "
            "file store is in use."),
        row<&C::decisions, &D::path>("decisions", "path", {}, "Folder of the file store."),
        row<&C::decisions, &D::timeout>(
            "decisions", "timeout_s",
            {.unit = "s",
             .minimum = 0,
             .above_minimum = true,
             .maximum = year_s,
             .environment = "SCALING_MAX_WAIT_TIME"},
            "After this time without an acknowledgement a decision may be superseded."),
        row<&C::decisions, &D::timeout_from>("decisions", "timeout_from", {},
                                             "What that time is counted from."),
        row<&C::decisions, &D::check_interval>(
            "decisions", "check_interval_s",
            {.unit = "s",
             .minimum = 0,
             .above_minimum = true,
             .maximum = year_s,
             .environment = "SCALING_CHECK_INTERVAL"},
            "Time between two looks at an open decision where nothing announces "
            "its change."),
        row<&C::decisions, &D::attach_lease>(
            "decisions", "attach_lease", {},
            "With store etcd: the planner's keys hang on its lease, as those of Dynamo's own planner do, so "
            "that they vanish when no planner runs. Off: they stay."),
        row<&C::etcd, &E::lease_ttl>(
            "etcd", "lease_ttl_s",
            {.unit = "s", .minimum = 1, .maximum = 86400, .environment = "ETCD_LEASE_TTL", .whole = true},
            "Life of the leader's lease."),
        row<&C::etcd, &E::username>("etcd", "username", {.environment = "ETCD_AUTH_USERNAME"}, "User name."),
        row<&C::etcd, &E::password>("etcd", "password", {.secret = true, .environment = "ETCD_AUTH_PASSWORD"},
                                    "Password of that user."),
        row<&C::etcd, &E::ca>("etcd", "ca", {.environment = "ETCD_AUTH_CA"},
                              "File with the certificates to trust."),
        row<&C::etcd, &E::client_cert>("etcd", "client_cert", {.environment = "ETCD_AUTH_CLIENT_CERT"},
                                       "File with our own certificate."),
        row<&C::etcd, &E::client_key>("etcd", "client_key", {.environment = "ETCD_AUTH_CLIENT_KEY"},
                                      "File with the key to our certificate."),
    };
}

std::vector<AppField> service_rows() {
    using J = JournalConfig;
    return {
        row<&C::http, &HttpConfig::listen>(
            "http", "listen", {},
            "Address of the one HTTP server; port 0 means any free one, off means no "
            "server. Beyond loopback http.token_file is needed. Dynamo's control_api_port sets this port, "
            "too."),
        row<&C::http, &HttpConfig::token_file>(
            "http", "token_file", {}, "File with the token that calls which change something must bring."),
        row<&C::http, &HttpConfig::system_port>(
            "http", "system_port",
            {.unit = "port", .minimum = -port_max, .maximum = port_max, .environment = "DYN_SYSTEM_PORT"},
            "Port on all addresses for Dynamo's /live and /health probes. 0 picks a free port; null or a "
            "negative value turns it off."),
        row<&C::http, &HttpConfig::enable_runtime_reconfiguration>(
            "", "enable_runtime_reconfiguration", {},
            "Serve /engine/planner/config on http.system_port. Changes need no login unless http.token_file "
            "is set."),
        row<&C::http, &HttpConfig::runtime_warmup_trace_dir>(
            "", "runtime_warmup_trace_dir", {},
            "Folder of the warm-up traces that a runtime reconfiguration may name."),
        row<&C::journal, &J::dir>("journal", "dir", {}, "Folder of the journal; null for none."),
        row<&C::journal, &J::segment_mb>("journal", "segment_mb",
                                         {.unit = "MB", .minimum = 1, .maximum = 1e6},
                                         "A segment of this size is closed."),
        row<&C::journal, &J::segment_age>("journal", "segment_s",
                                          {.unit = "s", .minimum = 1, .maximum = year_s},
                                          "A segment of this age is closed."),
        row<&C::journal, &J::kept_mb>("journal", "kept_mb", {.unit = "MB", .minimum = 1, .maximum = 1e9},
                                      "All segments together; the oldest go first."),
        row<&C::log, &LogConfig::format>(
            "log", "format", {}, "Lines for people, or one JSON object each with time, level and message."),
        row<&C::log, &LogConfig::level>("log", "level", {}, "The least entry that is written."),
    };
}

std::vector<AppField> scale_rows() {
    using G = GlobalPlannerPlace;
    using S = ScaleRequestsConfig;
    constexpr double gpus_max = 1e9;
    return {
        row<&C::global_planner, &G::url>(
            "global_planner", "url", {},
            "With environment global-planner: where the planner that owns the GPUs "
            "answers scale requests, as http://host:port."),
        row<&C::global_planner, &G::token_file>(
            "global_planner", "token_file", {},
            "File with the token that it asks for, read for each request."),
        row<&C::global_planner, &G::timeout>(
            "global_planner", "timeout_s",
            {.unit = "s", .minimum = 0, .above_minimum = true, .maximum = 3600},
            "Time for its answer; a decision without one is refused and proposed again."),
        row<&C::scale_requests, &S::enabled>(
            "scale_requests", "enabled", {},
            "Answer the scale requests of other planners (docs/scale-requests.md)."),
        row<&C::scale_requests, &S::max_total_gpus>("scale_requests", "max_total_gpus",
                                                    {.unit = "GPUs", .minimum = -1, .maximum = gpus_max},
                                                    "Most GPUs of all graphs together; -1 for any number."),
        row<&C::scale_requests, &S::min_total_gpus>("scale_requests", "min_total_gpus",
                                                    {.unit = "GPUs", .minimum = -1, .maximum = gpus_max},
                                                    "Fewest GPUs of all graphs together; -1 for none."),
        row<&C::scale_requests, &S::intent_cache_ttl>(
            "scale_requests", "intent_cache_ttl_s", {.unit = "s", .minimum = 0, .maximum = year_s},
            "For how long a refused wish may still be granted along with another request."),
        row<&C::scale_requests, &S::no_operation>("scale_requests", "no_operation", {},
                                                  "Say yes to all who may ask, and change nothing."),
        row<&C::scale_requests, &S::path>("scale_requests", "path", {},
                                          "File with what the listed pools were granted."),
    };
}

}  // namespace

std::span<const AppField> app_fields() {
    static const auto rows = [] {
        std::vector<AppField> all;
        for (const auto& part : {deployment_rows(), metric_rows(), traffic_rows(), report_rows(), bus_rows(),
                                 decision_rows(), kubernetes_rows(), service_rows(), scale_rows()}) {
            all.insert(all.end(), part.begin(), part.end());
        }
        return all;
    }();
    return rows;
}

std::span<const ListField> list_fields() {
    static const std::vector<ListField> rows{
        {.path = "bus.endpoints",
         .help = "Engines or publishers to connect to: {url, role, worker_id} each, or a bare url. With "
                 "discovery.backend "
                 "static and an id for each, only these workers are listened to.",
         .endpoints = [](AppConfig& c) -> std::vector<BusEndpoint>& { return c.bus.endpoints; }},
        {.path = "discovery.workers",
         .help =
             "With backend static: the workers that run, {worker_id, role, rank_first, ranks, capabilities} "
             "each, or a bare worker_id. Nobody else is listened to. What a worker's capabilities leave "
             "out is as for its role.",
         .workers = [](AppConfig& c) -> std::vector<ListedWorker>& { return c.discovery.workers; }},
        {.path = "etcd.endpoints",
         .environment = "ETCD_ENDPOINTS",
         .help = "URLs of the etcd members.",
         .texts = [](AppConfig& c) -> std::vector<std::string>& { return c.etcd.endpoints; }},
        {.path = "http.allowed_hosts",
         .help = "Names accepted in the Host header, besides loopback names, when the API has no token; "
                 "\"*\" accepts any.",
         .texts = [](AppConfig& c) -> std::vector<std::string>& { return c.http.allowed_hosts; }},
        {.path = "scale_requests.managed_namespaces",
         .help = "Dynamo namespaces whose planners may ask, each for its own graph; \"*\" for any, empty for "
                 "none.",
         .texts = [](AppConfig& c) -> std::vector<std::string>& {
             return c.scale_requests.managed_namespaces;
         }},
        {.path = "scale_requests.trusted_namespaces",
         .help = "Dynamo namespaces whose planners may ask for any graph.",
         .texts = [](AppConfig& c) -> std::vector<std::string>& {
             return c.scale_requests.trusted_namespaces;
         }},
        {.path = "scale_requests.pools",
         .help = "The pools that requests are about: {graph, role, replicas, gpus} each, with graph as "
                 "NAMESPACE/NAME, the replicas that run at the first start, and the GPUs of one replica. "
                 "None: the graphs on Kubernetes.",
         .pools = [](AppConfig& c) -> std::vector<ListedPool>& { return c.scale_requests.pools; }},
        {.path = "traffic.scrape_urls",
         .help =
             "Metrics pages of the frontends (or routers), one URL each: read directly instead of through "
             "Prometheus. Giving one makes a traffic source.",
         .texts = [](AppConfig& c) -> std::vector<std::string>& { return c.traffic.scrape_urls; }},
        {.path = "traffic.headers",
         .environment = "DYNAPLAN_TRAFFIC_HEADERS",
         .help = "Headers for each request to Prometheus or traffic.scrape_urls, such as X-Scope-OrgID. "
                 "Values are never shown. As text: NAME=VALUE&NAME=VALUE, or a JSON object.",
         .pairs = [](AppConfig& c) -> std::map<std::string, std::string>& { return c.traffic.headers; }},
        {.path = "metric_pulling_prometheus_extra_query_params",
         .environment = "PROMETHEUS_EXTRA_QUERY_PARAMS",
         .help = "Parameters added to each query; in the environment as a query string.",
         .pairs = [](AppConfig& c) -> std::map<std::string, std::string>& {
             return c.metrics.pulling_query_params;
         }},
    };
    return rows;
}

}  // namespace dynaplan::app
