// The typed rows beside the core's. Sources: Dynamo's PlannerConfig and environment variables (April and
// August 2026), and the design's sections 6 to 8 for ours.
#include "app/config/config_table.hpp"
#include "core/fields/config_field_row.hpp"

namespace dynaplan::fields {
template <>
struct Names<decision::TimeoutFrom> {
    static constexpr std::array<std::string_view, 2> list{"publication", "first_refusal"};
};
}  // namespace dynaplan::fields

namespace dynaplan::app {
namespace {

using fields::Traits;
using C = AppConfig;
constexpr double year_s = 31'536'000.0;
constexpr double port_max = 65535;
constexpr double highest_price = 1e12;

template <auto... path>
AppField row(std::string_view section, std::string_view name, Traits traits, std::string_view help) {
    return fields::row_of<AppConfig, path...>(section, name, std::move(traits), help);
}

template <auto... path>
auto& list_at(AppConfig& config) {
    return fields::member<path...>(config);
}

std::vector<AppField> deployment_rows() {
    using D = DeploymentConfig;
    return {
        row<&C::deployment, &D::environment>(
            "", "environment", {},
            "How decisions are applied. Defaults to kubernetes if DYN_PARENT_DGD_K8S_NAME is set or the "
            "preset is dynamo, otherwise virtual."),
        row<&C::deployment, &D::dynamo_namespace>("", "namespace", {.environment = "DYN_NAMESPACE"},
                                                  "Dynamo namespace of the deployment."),
        row<&C::deployment, &D::backend>(
            "", "backend", {}, "Inference engine. Determines the default component name of each role."),
        row<&C::deployment, &D::model_name>("", "model_name", {},
                                            "Model whose traffic is measured; matches the metric label "
                                            "case-insensitively. null: the discovered workers' models, or "
                                            "all models with the classic policy."),
        row<&C::deployment, &D::global_planner_namespace>("", "global_planner_namespace", {},
                                                          "Namespace of the global planner, for environment "
                                                          "global-planner."),
        row<&C::price, &PriceConfig::gpu>("", "gpu_price", {.minimum = 0, .maximum = highest_price},
                                          "Price of one GPU for an hour."),
        row<&C::price, &PriceConfig::replica>(
            "", "price", {.minimum = 0, .maximum = highest_price},
            "Price of one replica for an hour, unless its pool has one. It overrides gpu_price."),
        row<&C::price, &PriceConfig::prefill>("", "prefill_price", {.minimum = 0, .maximum = highest_price},
                                              "Overrides price for prefill replicas."),
        row<&C::price, &PriceConfig::prepaid>(
            "", "prepaid", {}, "The GPUs are paid for anyway, so freeing them saves no money."),
        row<&C::price, &PriceConfig::baseline>(
            "", "baseline", {},
            "The fleet that the saving is against, such as `fixed 8` or `hpa 70% window 10m min 2`. null: "
            "the one that ran before, or else the smallest fixed fleet."),
        row<&C::gpu_type>("", "gpu_type", {},
                          "Type of the GPUs, for gpu_budgets. null: as the pods select or claim it."),
        row<&C::prefill_gpu_type>("", "prefill_gpu_type", {}, "Overrides gpu_type for prefill replicas."),
        row<&C::deployment, &D::log_dir>("", "log_dir", {}, "Accepted and ignored, as in Dynamo."),
        row<&C::deployment, &D::load_metric_samples>(
            "", "load_metric_samples", {.minimum = 0, .maximum = 1e9}, "Accepted and ignored, as in Dynamo."),
    };
}

std::vector<AppField> metric_rows() {
    using M = MetricsConfig;
    return {
        row<&C::metrics, &M::pulling_endpoint>(
            "", "metric_pulling_prometheus_endpoint", {.environment = "PROMETHEUS_ENDPOINT"},
            "URL of the Prometheus server with the traffic metrics. Setting it enables a traffic source."),
        row<&C::metrics, &M::pulling_token>("", "metric_pulling_prometheus_token",
                                            {.secret = true, .environment = "PROMETHEUS_TOKEN"},
                                            "Bearer token for Prometheus, read at startup."),
        row<&C::metrics, &M::pulling_token_file>(
            "", "metric_pulling_prometheus_token_file", {.environment = "PROMETHEUS_TOKEN_FILE"},
            "Bearer token file, read for each request. Overrides metric_pulling_prometheus_token."),
        row<&C::metrics, &M::pulling_ssl_verify>(
            "", "metric_pulling_prometheus_ssl_verify", {.environment = "PROMETHEUS_SSL_VERIFY"},
            "Verify the TLS certificates of Prometheus and the frontends."),
        row<&C::metrics, &M::pulling_ca_bundle>("", "metric_pulling_prometheus_ca_bundle",
                                                {.environment = "PROMETHEUS_CA_BUNDLE"},
                                                "CA bundle for Prometheus. It turns verification on."),
        row<&C::metrics, &M::pulling_request_timeout_s>(
            "", "metric_pulling_prometheus_request_timeout_seconds",
            {.unit = "s",
             .minimum = 0,
             .above_minimum = true,
             .maximum = 3600,
             .environment = "DYN_PLANNER_PROMETHEUS_REQUEST_TIMEOUT_SECONDS"},
            "Sets traffic.query_timeout_s and raises traffic_wait_s to fit, unless those are given."),
        row<&C::metrics, &M::throughput_source>("", "throughput_metrics_source", {},
                                                "Component whose metrics measure the traffic."),
        row<&C::metrics, &M::profile_results_dir>(
            "", "profile_results_dir", {},
            "Engine profile: a profiling sweep directory, or the name of a pre-swept configuration. "
            "Initializes the models and is used by throughput_method: interpolation. See "
            "docs/concepts/capacity.md."),
        row<&C::metrics, &M::warmup_trace>(
            "", "load_predictor_warmup_trace", {},
            "Request trace that initializes the predictors: a file, a directory, a glob (** is recursive) "
            "or a Prometheus URL. See docs/reference/traces.md for the formats."),
        row<&C::metrics, &M::reporting_port>(
            "", "metric_reporting_prometheus_port",
            {.unit = "port", .minimum = 0, .maximum = port_max, .environment = "PLANNER_PROMETHEUS_PORT"},
            "Port of an additional listener on all addresses for /metrics, /healthz and /readyz. 0 disables "
            "it."),
    };
}

std::vector<AppField> traffic_rows() {
    using T = TrafficConfig;
    return {
        row<&C::traffic, &T::scrape_interval>(
            "traffic", "scrape_interval_s", {.unit = "s", .minimum = 0.05, .maximum = 60},
            "Time between readings of the frontends' latency, queue and rejections, directly or from "
            "Prometheus. The classic policy does not read them."),
        row<&C::traffic, &T::discover_frontend>(
            "traffic", "discover_frontend", {},
            "Without a traffic source, look for Dynamo's frontend behind the graph's Service, or on the "
            "hosts of the discovered workers."),
        row<&C::traffic, &T::frontend_port>(
            "traffic", "frontend_port", {.unit = "port", .minimum = 1, .maximum = port_max},
            "Port on the workers' hosts at which traffic.discover_frontend looks for the frontend."),
        row<&C::traffic, &T::query_timeout>(
            "traffic", "query_timeout_s", {.unit = "s", .minimum = 0, .above_minimum = true, .maximum = 3600},
            "Timeout for one query or scrape. Failures are retried until traffic_wait_s expires."),
        row<&C::traffic, &T::self_check_windows>(
            "traffic", "self_check_windows", {.unit = "windows", .minimum = 1, .maximum = 1e6},
            "Number of windows before a selector that matches no series is logged as an error, or a failing "
            "scrape target is excluded."),
        row<&C::traffic, &T::username>(
            "traffic", "username", {.environment = "DYNAPLAN_TRAFFIC_USERNAME"},
            "Username for basic authentication to Prometheus or traffic.scrape_urls."),
        row<&C::traffic, &T::password>("traffic", "password",
                                       {.secret = true, .environment = "DYNAPLAN_TRAFFIC_PASSWORD"},
                                       "Password for traffic.username."),
        row<&C::traffic, &T::accept_length>(
            "traffic", "accept_length", {},
            "Query Prometheus for the engines' speculative decoding accept length (tokens per pass). ITL is "
            "then the pass time divided by the accept length."),
    };
}

std::vector<AppField> report_rows() {
    using R = ReportConfig;
    return {
        row<&C::report, &R::interval_hours>(
            "", "report_interval_hours", {.unit = "h", .minimum = 0, .above_minimum = true, .maximum = 1e6},
            "Interval at which `serve` writes an HTML report covering that interval. null disables it. "
            "`dynaplan report` builds one from the journal on demand."),
        row<&C::report, &R::output_dir>("", "report_output_dir", {}, "Directory for HTML reports."),
        row<&C::report, &R::filename>(
            "", "report_filename", {},
            "File name that each report overwrites. null: a new name with a timestamp and sequence number."),
        row<&C::report, &R::write_gzip_log>("", "report_write_gzip_log", {},
                                            "Also write each report's data as gzipped JSON Lines."),
        row<&C::report, &R::dashboard_port>(
            "", "live_dashboard_port", {.unit = "port", .minimum = 0, .maximum = port_max},
            "Additional port for the dashboard, on the host of http.listen. Opened only if set explicitly; "
            "http.listen serves the dashboard too."),
    };
}

std::vector<AppField> bus_rows() {
    using B = BusConfig;
    using Components = PerRole<std::optional<std::string>>;
    return {
        row<&C::bus, &BusConfig::transport>("bus", "transport", {.environment = "DYN_EVENT_PLANE"},
                                            "Transport for forward pass metrics (FPMs)."),
        row<&C::bus, &BusConfig::plane>("bus", "plane", {},
                                        "engine: raw frames from each engine. event: Dynamo's event plane, "
                                        "with discovered or listed endpoints. Defaults to event in a Dynamo "
                                        "deployment without bus.endpoints. See docs/guides/dynamo.md."),
        row<&C::bus, &BusConfig::server>("bus", "server", {.environment = "NATS_SERVER"},
                                         "Comma-separated NATS server URLs, tried in order."),
        row<&C::bus, &B::username>("bus", "username", {.environment = "NATS_AUTH_USERNAME"},
                                   "NATS username; requires bus.password. If no credentials are configured, "
                                   "both default to `user`."),
        row<&C::bus, &B::password>("bus", "password", {.secret = true, .environment = "NATS_AUTH_PASSWORD"},
                                   "Password for bus.username."),
        row<&C::bus, &B::token>("bus", "token", {.secret = true, .environment = "NATS_AUTH_TOKEN"},
                                "NATS token. Used if no username is set."),
        row<&C::bus, &B::nkey>("bus", "nkey", {.secret = true, .environment = "NATS_AUTH_NKEY"},
                               "NATS NKey seed. Used if no username or token is set."),
        row<&C::bus, &B::credentials_file>(
            "bus", "credentials_file", {.environment = "NATS_AUTH_CREDENTIALS_FILE"},
            "NATS credentials file. Used if no username, token or NKey is set."),
        row<&C::bus, &B::tls_ca>("bus", "tls_ca", {.environment = "NATS_TLS_CA_CERT_PATH"},
                                 "CA bundle for verifying a tls:// NATS server."),
        row<&C::bus, &B::tls_client_cert>("bus", "tls_client_cert",
                                          {.environment = "NATS_TLS_CLIENT_CERT_PATH"},
                                          "Client certificate file for a NATS server that verifies clients."),
        row<&C::bus, &B::tls_client_key>("bus", "tls_client_key", {.environment = "NATS_TLS_CLIENT_KEY_PATH"},
                                         "Private key file for bus.tls_client_cert."),
        row<&C::bus, &B::tls_insecure>("bus", "tls_insecure", {.environment = "NATS_TLS_INSECURE"},
                                       "Skip certificate verification for a tls:// NATS server."),
        row<&C::bus, &B::broker>("bus", "broker", {.environment = "DYN_ZMQ_BROKER_URL"},
                                 "ZeroMQ event plane brokers: xsub=URL[;URL...],xpub=URL[;URL...]."),
        row<&C::bus, &B::broker_enabled>("bus", "broker_enabled", {.environment = "DYN_ZMQ_BROKER_ENABLED"},
                                         "Connect to the ZeroMQ event plane through discovered brokers."),
        row<&C::bus, &B::broker_drop_repeats>(
            "bus", "broker_drop_repeats", {},
            "With several brokers, deduplicate messages by publisher and sequence number. Disable for Dynamo "
            "1.1 publishers, whose ranks share both."),
        row<&C::discovery, &DiscoveryConfig::backend>(
            "discovery", "backend", {.environment = "DYN_DISCOVERY_BACKEND"},
            "How workers are discovered. engines: from their FPMs. static: from discovery.workers, or "
            "worker_id in bus.endpoints. file, etcd, kubernetes: from Dynamo's registrations. ETCD_ENDPOINTS "
            "or environment: virtual usually selects etcd."),
        row<&C::discovery, &DiscoveryConfig::path>(
            "discovery", "path", {.environment = "DYN_FILE_KV"},
            "Root directory of the file backend. null: dynamo_store_kv in the temporary directory."),
        row<&C::discovery, &DiscoveryConfig::components, &Components::prefill>(
            "discovery.components", "prefill", {},
            "COMPONENT or COMPONENT/ENDPOINT of the prefill workers, for discovery and the event plane. "
            "null: the backend's default component and the endpoint generate."),
        row<&C::discovery, &DiscoveryConfig::components, &Components::decode>(
            "discovery.components", "decode", {},
            "Like discovery.components.prefill, for decode or aggregated workers."),
    };
}

std::vector<AppField> decision_rows() {
    using D = DecisionsConfig;
    using E = EtcdConfig;
    return {
        row<&C::decisions, &D::store>(
            "decisions", "store", {},
            "Decision store: file, memory (for tests) or etcd (with leader election). environment: virtual "
            "selects etcd if ETCD_ENDPOINTS is set or workers are discovered in etcd, unless a file store is "
            "in use."),
        row<&C::decisions, &D::path>("decisions", "path", {}, "Directory of the file store."),
        row<&C::decisions, &D::timeout>("decisions", "timeout_s",
                                        {.unit = "s",
                                         .minimum = 0,
                                         .above_minimum = true,
                                         .maximum = year_s,
                                         .environment = "SCALING_MAX_WAIT_TIME"},
                                        "Acknowledgement timeout, after which a decision can be superseded."),
        row<&C::decisions, &D::timeout_from>("decisions", "timeout_from", {},
                                             "Event that starts the acknowledgement timeout."),
        row<&C::decisions, &D::check_interval>(
            "decisions", "check_interval_s",
            {.unit = "s",
             .minimum = 0,
             .above_minimum = true,
             .maximum = year_s,
             .environment = "SCALING_CHECK_INTERVAL"},
            "Polling interval for a pending decision when change notifications are unavailable."),
        row<&C::decisions, &D::attach_lease>("decisions", "attach_lease", {},
                                             "Attach the planner's etcd keys to its lease, as Dynamo's "
                                             "planner does, so that they are deleted when no planner runs."),
        row<&C::etcd, &E::lease_ttl>(
            "etcd", "lease_ttl_s",
            {.unit = "s", .minimum = 1, .maximum = 86400, .environment = "ETCD_LEASE_TTL", .whole = true},
            "TTL of the leader's lease."),
        row<&C::etcd, &E::username>("etcd", "username", {.environment = "ETCD_AUTH_USERNAME"},
                                    "etcd username."),
        row<&C::etcd, &E::password>("etcd", "password", {.secret = true, .environment = "ETCD_AUTH_PASSWORD"},
                                    "Password for etcd.username."),
        row<&C::etcd, &E::ca>("etcd", "ca", {.environment = "ETCD_AUTH_CA"}, "CA bundle for verifying etcd."),
        row<&C::etcd, &E::client_cert>("etcd", "client_cert", {.environment = "ETCD_AUTH_CLIENT_CERT"},
                                       "Client certificate file."),
        row<&C::etcd, &E::client_key>("etcd", "client_key",
                                      {.secret = true, .environment = "ETCD_AUTH_CLIENT_KEY"},
                                      "Private key file for etcd.client_cert."),
    };
}

std::vector<AppField> service_rows() {
    using J = JournalConfig;
    return {
        row<&C::http, &HttpConfig::listen>(
            "http", "listen", {},
            "Listen address of the HTTP API. Port 0 picks a free port; off disables the server. A "
            "non-loopback address requires http.token_file. Dynamo's control_api_port also sets the port."),
        row<&C::http, &HttpConfig::token_file>("http", "token_file", {},
                                               "File with the bearer token required for mutating requests."),
        row<&C::http, &HttpConfig::lease_token_dir>(
            "http", "lease_token_dir", {.environment = "DYNAPLAN_LEASE_TOKEN_DIR"},
            "Directory with a token file for each model, named after it. That token gets the model's batch "
            "leases, also on the metrics port, and nothing else."),
        row<&C::http, &HttpConfig::system_port>(
            "http", "system_port",
            {.unit = "port", .minimum = -port_max, .maximum = port_max, .environment = "DYN_SYSTEM_PORT"},
            "Port on all addresses for Dynamo's /live and /health probes. 0 picks a free port; null or a "
            "negative value turns it off."),
        row<&C::http, &HttpConfig::enable_runtime_reconfiguration>(
            "", "enable_runtime_reconfiguration", {},
            "Serve /engine/planner/config on http.system_port. Requests are unauthenticated unless "
            "http.token_file is set."),
        row<&C::http, &HttpConfig::runtime_warmup_trace_dir>(
            "", "runtime_warmup_trace_dir", {},
            "Directory from which a runtime reconfiguration can load warm-up traces."),
        row<&C::warmup, &WarmupConfig::columns>(
            "warmup", "columns", {},
            "Columns of load_predictor_warmup_trace, such as time=ts,isl=in,osl=out. Default: detected."),
        row<&C::warmup, &WarmupConfig::time_unit>(
            "warmup", "time_unit", {},
            "Unit of numeric times: s, ms, us, ns, min, h or days. Default: detected."),
        row<&C::warmup, &WarmupConfig::separator>(
            "warmup", "separator", {}, "Field separator: one character, or tab. Default: detected."),
        row<&C::warmup, &WarmupConfig::decimal>("warmup", "decimal", {},
                                                "Decimal mark: point or comma. Default: detected."),
        row<&C::warmup, &WarmupConfig::date_order>(
            "warmup", "date_order", {},
            "Order of dates such as 04/05/2026: dmy, mdy or ymd. Default: detected."),
        row<&C::warmup, &WarmupConfig::header_line>("warmup", "header_line", {.minimum = 0},
                                                    "Line of the header; 0 for none. Default: detected."),
        row<&C::warmup, &WarmupConfig::row_seconds>(
            "warmup", "row_seconds", {.unit = "s", .minimum = 0.001, .maximum = 1e7},
            "Duration of a row that has a count or rate. Default: detected."),
        row<&C::warmup, &WarmupConfig::keep_outliers>("warmup", "keep_outliers", {},
                                                      "Keep rows whose time is far from all others."),
        row<&C::warmup, &WarmupConfig::period>(
            "warmup", "period", {},
            "History to read from a Prometheus URL: 7d, 7d/END or START/END. Default: 1d."),
        row<&C::warmup, &WarmupConfig::selector>("warmup", "selector", {},
                                                 "Label matchers for a Prometheus URL, such as "
                                                 "namespace=prod. Default: the series of model_name."),
        row<&C::journal, &J::dir>("journal", "dir", {}, "Journal directory. null disables the journal."),
        row<&C::journal, &J::segment_mb>("journal", "segment_mb",
                                         {.unit = "MB", .minimum = 1, .maximum = 1e6},
                                         "Uncompressed size at which a segment is rotated."),
        row<&C::journal, &J::segment_age>("journal", "segment_s",
                                          {.unit = "s", .minimum = 1, .maximum = year_s},
                                          "Age at which a segment is rotated."),
        row<&C::journal, &J::kept_mb>(
            "journal", "kept_mb", {.unit = "MB", .minimum = 1, .maximum = 1e9},
            "Maximum total size of the journal. The oldest segments are deleted first."),
        row<&C::journal, &J::compress>("journal", "compress", {},
                                       "Compress the journal. false writes format 1."),
        row<&C::retention, &RetentionConfig::reports_mb>("retention", "reports_mb",
                                                         {.unit = "MB", .minimum = 0, .maximum = 1e9},
                                                         "Maximum size of the periodic reports, divided "
                                                         "equally among the deployments. Each keeps at least "
                                                         "its newest. null keeps all."),
        row<&C::retention, &RetentionConfig::removed_models_days>(
            "retention", "removed_models_days", {.minimum = 0, .maximum = 36500},
            "Days until the journal, histories, decisions and reports of a removed deployment are deleted. "
            "null keeps them, and its ledger too."),
        row<&C::retention, &RetentionConfig::removed_ledgers_days>(
            "retention", "removed_ledgers_days", {.minimum = 0, .maximum = 36500},
            "Days until the ledger of a removed deployment is deleted, but not before its other data. null "
            "keeps it."),
        row<&C::log, &LogConfig::format>("log", "format", {},
                                         "Log format. json writes one object per line with time, level and "
                                         "message, plus the full record for a decision."),
        row<&C::log, &LogConfig::level>("log", "level", {}, "Minimum log level."),
    };
}

std::vector<AppField> scale_rows() {
    using G = GlobalPlannerPlace;
    using S = ScaleRequestsConfig;
    constexpr double gpus_max = 1e9;
    return {
        row<&C::global_planner, &G::url>(
            "global_planner", "url", {},
            "URL of the global planner (http://host:port), for environment global-planner."),
        row<&C::global_planner, &G::token_file>(
            "global_planner", "token_file", {},
            "Bearer token file for the global planner, read for each request."),
        row<&C::global_planner, &G::timeout>(
            "global_planner", "timeout_s",
            {.unit = "s", .minimum = 0, .above_minimum = true, .maximum = 3600},
            "Scale request timeout. After a timeout, the decision is rejected and proposed again."),
        row<&C::scale_requests, &S::enabled>(
            "scale_requests", "enabled", {},
            "Serve scale requests from other planners. See docs/guides/shared-gpus.md."),
        row<&C::scale_requests, &S::max_total_gpus>("scale_requests", "max_total_gpus",
                                                    {.unit = "GPUs", .minimum = -1, .maximum = gpus_max},
                                                    "Maximum total GPUs across all graphs. -1: unlimited."),
        row<&C::scale_requests, &S::min_total_gpus>("scale_requests", "min_total_gpus",
                                                    {.unit = "GPUs", .minimum = -1, .maximum = gpus_max},
                                                    "Minimum total GPUs across all graphs. -1: no minimum."),
        row<&C::scale_requests, &S::intent_cache_ttl>(
            "scale_requests", "intent_cache_ttl_s", {.unit = "s", .minimum = 0, .maximum = year_s},
            "How long a rejected request can still be granted together with another request."),
        row<&C::scale_requests, &S::no_operation>(
            "scale_requests", "no_operation", {},
            "Approve every authorized request without scaling anything."),
        row<&C::scale_requests, &S::path>(
            "scale_requests", "path", {},
            "File that stores the replica counts granted to scale_requests.pools."),
    };
}

}  // namespace

std::span<const AppField> app_fields() {
    static const auto rows = [] {
        std::vector<AppField> all;
        for (const auto& part :
             {deployment_rows(), metric_rows(), traffic_rows(), gateway_rows(), async_rows(), report_rows(),
              bus_rows(), scrape_rows(), decision_rows(), kubernetes_rows(), service_rows(), scale_rows()}) {
            all.insert(all.end(), part.begin(), part.end());
        }
        return all;
    }();
    return rows;
}

std::span<const ListField> list_fields() {
    static const std::vector<ListField> rows{
        {.path = "bus.endpoints",
         .help = "Engines or publishers to connect to. Each entry is a URL, {url, role, worker_id, pool} or "
                 "{file, role}. With discovery.backend static and a worker_id in every entry, other workers "
                 "are ignored.",
         .endpoints = &list_at<&C::bus, &BusConfig::endpoints>},
        {.path = "scrape.targets",
         .help = "Inference servers whose metrics replace the bus and discovery. Each entry "
                 "is a URL, {url, worker_id}, {file}, {service or workload, port, path, pods_per_replica} or "
                 "{workers, token_file, trust_workers}, and can have a role. Empty on Kubernetes: the "
                 "workloads' own pods. See docs/guides/engines.md.",
         .targets = &list_at<&C::scrape, &ScrapeConfig::targets>},
        {.path = "pools",
         .help = "Sets of like replicas, each with its own price and workload.",
         .is_pools = true},
        {.path = "schedules",
         .help = "Time ranges with a minimum or an expected load. See docs/guides/schedules.md.",
         .schedules = &list_at<&C::schedules>},
        {.path = "discovery.workers",
         .help = "Workers for discovery.backend static; all others are ignored. Each entry is a worker_id or "
                 "{worker_id, role, pool, rank_first, ranks, capabilities}. Omitted capabilities default to "
                 "those "
                 "of the role.",
         .workers = &list_at<&C::discovery, &DiscoveryConfig::workers>},
        {.path = "kubernetes.discover_namespaces",
         .help = "Namespaces in which workloads with the label dynaplan/managed=true become models. \"*\" "
                 "stands for all. With any, max_gpu_budget defaults to unlimited. See docs/guides/teams.md.",
         .texts = &list_at<&C::kubernetes, &KubernetesConfig::discover_namespaces>},
        {.path = "kubernetes.gpu_resources",
         .help = "Names of resources, device classes and DRA drivers that count as GPUs, besides the known "
                 "ones. See docs/guides/engines.md.",
         .texts = &list_at<&C::kubernetes, &KubernetesConfig::gpu_resources>},
        {.path = "etcd.endpoints",
         .environment = "ETCD_ENDPOINTS",
         .help = "URLs of the etcd members.",
         .texts = &list_at<&C::etcd, &EtcdConfig::endpoints>},
        {.path = "http.allowed_hosts",
         .help = "Names accepted in the Host header, besides loopback names, when the API has no token; "
                 "\"*\" accepts any.",
         .texts = &list_at<&C::http, &HttpConfig::allowed_hosts>},
        {.path = "scale_requests.managed_namespaces",
         .help = "Dynamo namespaces whose planners can scale their own graph. \"*\" allows all; an empty "
                 "list allows none.",
         .texts = &list_at<&C::scale_requests, &ScaleRequestsConfig::managed_namespaces>},
        {.path = "scale_requests.trusted_namespaces",
         .help = "Dynamo namespaces whose planners can scale any graph.",
         .texts = &list_at<&C::scale_requests, &ScaleRequestsConfig::trusted_namespaces>},
        {.path = "scale_requests.pools",
         .help = "Shared pools, each {graph, role, replicas, gpus}: graph is NAMESPACE/NAME, replicas is the "
                 "initial count, and gpus is per replica. If empty, the graphs are read from Kubernetes.",
         .pools = &list_at<&C::scale_requests, &ScaleRequestsConfig::pools>},
        {.path = "traffic.scrape_urls",
         .help = "Frontend or router metrics URLs to scrape directly instead of querying Prometheus. Setting "
                 "it enables a traffic source.",
         .texts = &list_at<&C::traffic, &TrafficConfig::scrape_urls>},
        {.path = "gateway.scrape_urls",
         .help = "Metrics URL of each process of the gateway. It can have a query.",
         .texts = &list_at<&C::gateway, &GatewayConfig::scrape_urls>},
        {.path = "gpu_prices",
         .help = "Overrides gpu_price by type of GPU, such as {H100: 3.5, L4: 0.8}.",
         .pairs = &list_at<&C::price, &PriceConfig::gpu_types>},
        {.path = "gateway.labels",
         .help = "Labels that select the backend, cluster or pool, such as {proxy: engines}. Values are "
                 "plain text.",
         .pairs = &list_at<&C::gateway, &GatewayConfig::labels>},
        {.path = "gateway.priorities",
         .help = "Values of the label priority that count as demand. Other requests only wake the fleet. "
                 "Empty: all but the negative priorities of llm-d.",
         .texts = &list_at<&C::gateway, &GatewayConfig::priorities>},
        {.path = "traffic.policy_classes",
         .help = "Policy classes of Dynamo's router whose queue and rejections count as demand. Other "
                 "requests only wake the fleet. Empty: all.",
         .texts = &list_at<&C::traffic, &TrafficConfig::policy_classes>},
        {.path = "traffic.headers",
         .environment = "DYNAPLAN_TRAFFIC_HEADERS",
         .help = "Headers for each request to Prometheus or traffic.scrape_urls, such as X-Scope-OrgID. "
                 "Values are never shown. As text: NAME=VALUE&NAME=VALUE, or a JSON object.",
         .pairs = &list_at<&C::traffic, &TrafficConfig::headers>},
        {.path = "metric_pulling_prometheus_extra_query_params",
         .environment = "PROMETHEUS_EXTRA_QUERY_PARAMS",
         .help = "Parameters added to each Prometheus query. The environment variable takes a query string.",
         .pairs = &list_at<&C::metrics, &MetricsConfig::pulling_query_params>},
    };
    return rows;
}

}  // namespace dynaplan::app
