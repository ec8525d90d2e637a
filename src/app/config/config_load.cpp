// Second half of loading: the preset's defaults, the merged settings on top, then the rules between fields.
#include "app/config/config_load.hpp"

#include <algorithm>
#include <cstdlib>
#include <filesystem>

#include "app/config/config_deployments.hpp"
#include "app/config/config_dynamo.hpp"
#include "app/config/config_gateway.hpp"
#include "app/config/config_gather.hpp"
#include "app/config/config_lists.hpp"
#include "app/config/config_login.hpp"
#include "app/config/config_policy.hpp"
#include "app/config/config_pools.hpp"
#include "app/config/config_prices.hpp"
#include "app/config/config_scrape.hpp"
#include "app/config/config_value.hpp"
#include "app/config/config_words.hpp"
#include "app/config/config_workloads.hpp"
#include "core/algorithm_choice.hpp"
#include "core/duration.hpp"
#include "core/text.hpp"

namespace dynaplan::app {
namespace {

using Kind = Origin::Kind;

class Loader {
public:
    // `place` is named in a problem that has no place of its own.
    Loader(const ConfigRequest& request, LoadedConfig& out, std::string place = {})
        : request_{request}, out_{out}, place_{std::move(place)} {}

    // `given` takes the place of the request's file.
    void run(const SplitDocument* given = nullptr) {
        gather_environment(request_.environment, gathered_);
        if (given != nullptr) {
            gather_document(given->common, allows_unknown(request_), gathered_);
            (void)take_entry(*given);
        } else if (request_.config) {
            auto document = read_document(*request_.config);
            if (!document) {
                gathered_.problems.push_back({"", 0, document.error().message});
                gather_overrides(request_.overrides, gathered_);
                return finish();  // the rules would speak of a configuration that was never read
            }
            place_ = document->place;
            const SplitDocument split = split_document(std::move(*document), gathered_.problems);
            gather_document(split.common, allows_unknown(request_), gathered_);
            if (split.entries.empty() && !split.quotas.empty() && !discovers())
                problem(split.quotas.types.empty() ? "namespace_budgets" : "gpu_budgets",
                        "needs deployments; list the model there, even if it is the only one");
            if (!split.entries.empty() && !take_entry(split)) return finish();
        }
        gather_overrides(request_.overrides, gathered_);
        take_shared_budget();
        take_shared_limits();

        take_environment();
        take_planner();
        take_rest();
        apply_dynamo_rules(request_.environment, gathered_, out_);
        add_workload_targets(out_.config);
        count_unknown_gpus();
        check_rest();
        warn();
        warn_gpu_types();
        finish();
    }

private:
    [[nodiscard]] const Setting* find(const std::string& path) const { return gathered_.find(path); }
    void problem(const std::string& path, const std::string& message) {
        gathered_.refuse(path, message, place_);
    }

    [[nodiscard]] bool discovers() const {
        const std::string field = "kubernetes.discover_namespaces";
        return gathered_.has_items(field) ||
               std::ranges::count(request_.overrides, field, &Override::field) > 0;
    }

    void warn_gpu_types() {
        const budget::Quotas quotas = out_.share ? out_.share->quotas : budget::Quotas{};
        const auto check = [&](const std::string& field, const std::optional<std::string>& type) {
            const Setting* s = find(field);
            if (s != nullptr && type && budget::listed_type(quotas, *type) == budget::any_other &&
                (out_.share || !discovers()))
                out_.warnings.push_back(line_of(
                    placed(s->origin, "matches no entry of gpu_budgets; add one, or correct the type")));
        };
        check("gpu_type", out_.config.gpu_type);
        check("prefill_gpu_type", out_.config.prefill_gpu_type);
        for (const PoolPlace& pool : out_.config.pools)
            check("pools." + pool.name + ".gpu_type", pool.gpu_type);
    }

    // What the deployment that is meant overrides. False where none is.
    bool take_entry(const SplitDocument& split) {
        const auto entry = std::ranges::find_if(
            split.entries, [this](const DeploymentEntry& e) { return e.name == request_.deployment; });
        if (entry == split.entries.end()) {
            std::string names;
            for (const DeploymentEntry& e : split.entries) names += (names.empty() ? "" : ", ") + e.name;
            gathered_.problems.push_back(
                {place_, 0,
                 (request_.deployment ? "unknown deployment " + *request_.deployment
                                      : std::string{"the configuration has multiple deployments"}) +
                     ": choose one with --deployment: " + names});
            return false;
        }
        DeploymentShare& share = out_.share.emplace();
        share.name = entry->name;
        share.among = static_cast<std::int64_t>(split.entries.size()) + request_.other_deployments;
        share.weight = entry->weight;
        share.least_gpus = split.least_gpus;
        share.quotas = split.quotas;
        // Teams set their own minimums and add their own models, which must not raise their share.
        if (share.quotas.namespaces.empty() && discovers())
            share.quotas.namespaces.push_back({std::string{budget::any_other}});
        share.most_gpus = PlannerConfig{}.max_gpu_budget;
        if (const Setting* most = find("max_gpu_budget"))
            share.most_gpus = std::get<std::int64_t>(most->value);
        has_shared_budget_ = find("max_gpu_budget") != nullptr;
        share.journal_dir = JournalConfig{}.dir;
        if (const Setting* dir = find("journal.dir")) share_journal_dir(*dir);
        share.decisions_dir = text_or("decisions.path", DecisionsConfig{}.path);
        share.reports_dir = text_or("report_output_dir", ReportConfig{}.output_dir);
        gather_entry(*entry, allows_unknown(request_), own_);
        for (const auto& [path, setting] : own_.settings) gathered_.settings[path] = setting;
        gathered_.problems.insert(gathered_.problems.end(), own_.problems.begin(), own_.problems.end());
        gathered_.warnings.insert(gathered_.warnings.end(), own_.warnings.begin(), own_.warnings.end());
        return true;
    }

    std::string text_or(const char* field, const std::string& standard) {
        const Setting* setting = find(field);
        return setting != nullptr ? std::get<std::string>(setting->value) : standard;
    }

    void share_journal_dir(const Setting& dir) {
        const auto* text = std::get_if<std::string>(&dir.value);
        out_.share->journal_dir = text != nullptr ? std::optional{*text} : std::nullopt;
    }

    // A flag speaks of all deployments together.
    void take_shared_budget() {
        // The default is meant for one model. It would take serving replicas from the models that teams
        // label.
        if (out_.share && !has_shared_budget_ && gathered_.has_items("kubernetes.discover_namespaces")) {
            out_.share->most_gpus = -1;
            gathered_.settings.emplace("max_gpu_budget",
                                       Setting{find_row("max_gpu_budget"), {}, std::int64_t{-1}, {}});
        }
        const Setting* most = find("max_gpu_budget");
        if (!out_.share || most == nullptr) return;
        const auto gpus = std::get<std::int64_t>(most->value);
        if (most->origin.kind == Kind::flag) {
            out_.share->most_gpus = gpus;
        } else if (own_.settings.contains("max_gpu_budget") && gpus >= 0) {
            out_.share->own_most_gpus = gpus;
        }
    }

    // With `deployments`, the lower bound belongs to all of them and a power limit to one.
    void take_shared_limits() {
        if (!out_.share) return;
        if (const Setting* dir = find("journal.dir"); dir != nullptr && dir->origin.kind == Kind::flag)
            share_journal_dir(*dir);
        for (const auto& [field, folder] : {std::pair{"decisions.path", &out_.share->decisions_dir},
                                            std::pair{"report_output_dir", &out_.share->reports_dir}}) {
            if (!own_.settings.contains(field)) *folder = text_or(field, *folder);  // now with the flags
        }
        if (const Setting* least = find("min_gpu_budget")) {
            const auto gpus = std::get<std::int64_t>(least->value);
            if (least->origin.kind == Kind::flag || !own_.settings.contains("min_gpu_budget")) {
                out_.share->least_gpus = gpus;
            } else if (gpus >= 0) {
                problem(
                    "min_gpu_budget",
                    "applies to all deployments together: set it once at the top level, or use min_endpoint");
            }
            gathered_.settings.erase("min_gpu_budget");
        }
        const Setting* watts = find("total_gpu_power_limit");
        if (watts != nullptr && watts->value != FieldValue{} &&
            !own_.settings.contains("total_gpu_power_limit"))
            problem("total_gpu_power_limit", "deployments cannot share a power budget: set it in each entry");
    }

    void take_environment() {
        auto& d = out_.config.deployment;
        const auto variable = [this](std::string_view name) {
            auto v = request_.environment(name);
            if (v && v->empty()) v.reset();
            return v;
        };
        d.graph_name = variable("DYN_PARENT_DGD_K8S_NAME");
        d.pod_namespace = variable("POD_NAMESPACE");
        d.pod_name = variable("POD_NAME");
    }

    [[nodiscard]] bool has_traffic_source() const {
        return request_.traffic_source || find("metric_pulling_prometheus_endpoint") != nullptr ||
               gathered_.has_items("traffic.scrape_urls");
    }

    void take_planner() {
        const Setting* preset = find("preset");
        const bool dynamo = preset != nullptr && std::get<std::string>(preset->value) == "dynamo";
        PlannerConfig planner = config_of(dynamo ? Preset::dynamo : Preset::dynaplan);
        if (!dynamo && !has_traffic_source()) planner.enable_throughput_scaling = false;
        preset_ = planner.preset;

        // Unsound values have been reported where they were written; the rules below see the sound rest.
        for (const auto& [path, s] : gathered_.settings) {
            if (s.row.planner != nullptr) s.row.planner->set(planner, s.value);
        }
        force_easy_target(planner);
        planner.advisory = planner.advisory || planner.measure_only;
        out_.config.planner = planner;
        take_pools(gathered_, out_.config);
    }

    void take_rest() {
        auto& d = out_.config.deployment;
        drop_replaced_sources(gathered_);
        keep_one_login(gathered_);
        // Whoever lists where reports come from is not asking for what DYN_EVENT_PLANE says.
        const bool listed = gathered_.has_items("bus.endpoints");
        if (const Setting* s = find("bus.transport");
            listed && s != nullptr && s->origin.kind == Kind::environment)
            gathered_.settings.erase("bus.transport");
        const bool kubernetes = d.graph_name.has_value() || preset_ == Preset::dynamo;
        d.environment = kubernetes ? DeployedBy::kubernetes : DeployedBy::virtual_connector;
        for (const auto& [path, s] : gathered_.settings) {
            if (s.row.app != nullptr) s.row.app->set(out_.config, s.value);
            if (s.row.list != nullptr) take_list(*s.row.list, s, out_.config, gathered_.problems);
        }
        add_pool_targets(out_.config);
        take_control_port();
        if (out_.config.http.system_port.value_or(0) < 0) out_.config.http.system_port.reset();
        if (out_.share) give_own_places(*out_.share, own_, out_.config);
    }

    // Dynamo's control_api_port is the port of http.listen; both given must agree.
    void take_control_port() {
        const Setting* port = find("control_api_port");
        if (port == nullptr) return;
        const auto number = std::get<std::int64_t>(port->value);
        std::string& listen = out_.config.http.listen;
        const std::string as_listen = number == 0 ? "off" : "127.0.0.1:" + std::to_string(number);
        if (find("http.listen") == nullptr) {
            listen = as_listen;
            return;
        }
        const auto written = host_port(listen);
        const bool agree = written ? written->port == number && number != 0 : listen == "off" && number == 0;
        if (!agree)
            problem("control_api_port",
                    "conflicts with http.listen (" + excerpt(listen) + "); set only one of them");
    }

    void check_rest() {
        const AppConfig& c = out_.config;
        for (const Problem& p : find_problems(c.planner)) problem(p.field, p.message);
        if (c.deployment.environment == DeployedBy::global_planner &&
            !c.deployment.global_planner_namespace) {
            problem("global_planner_namespace", "is required by environment global-planner");
        }
        if (c.bus.transport == Transport::nats && c.bus.server.empty())
            problem("bus.server", "must not be empty");
        for (const Problem& p : login_problems(c)) problem(p.field, p.message);
        for (const Problem& p : policy_problems(c, UnderClassic::refused)) problem(p.field, p.message);
        for (const Problem& p : workload_problems(c)) problem(p.field, p.message);
        for (const Problem& p : pool_source_problems(c)) problem(p.field, p.message);
        for (const Problem& p : gateway_setting_problems(c)) problem(p.field, p.message);
        const bool listed = c.discovery.backend == DiscoveryBackend::static_list;
        if (listed && !gathered_.has_items("bus.endpoints") && !gathered_.has_items("discovery.workers"))
            problem("discovery.workers", "is required by discovery.backend static");
        if (!listed && !c.discovery.workers.empty())
            problem("discovery.workers", "requires discovery.backend static");
        if (c.decisions.store == StoreKind::file && c.decisions.path.empty()) {
            problem("decisions.path", "must not be empty");
        }
        const bool uses_etcd =
            c.decisions.store == StoreKind::etcd || c.discovery.backend == DiscoveryBackend::etcd;
        if (uses_etcd && c.etcd.endpoints.empty()) problem("etcd.endpoints", "must name at least one member");
        if (c.journal.kept_mb < c.journal.segment_mb) {
            problem("journal.kept_mb", "must be at least journal.segment_mb (" +
                                           std::to_string(c.journal.segment_mb) + "), not " +
                                           std::to_string(c.journal.kept_mb));
        }
        if (const auto& bundle = c.metrics.pulling_ca_bundle) {
            std::error_code error;
            if (!std::filesystem::is_regular_file(*bundle, error)) {
                problem("metric_pulling_prometheus_ca_bundle", "no such file: " + excerpt(*bundle));
            }
        }
        check_scrape_settings(c, has_traffic_source(), gathered_);
        check_http();
        for (const Problem& p : price_problems(c)) problem(p.field, p.message);
    }

    void check_http() {
        const HttpConfig& http = out_.config.http;
        if (http.listen == "off") return;
        const auto address = host_port(http.listen);
        if (!address) {
            problem("http.listen", "must be host:port, such as 127.0.0.1:9086, or off; not \"" +
                                       excerpt(http.listen) + "\"");
        } else if (!is_loopback(address->host) && !http.token_file) {
            problem("http.listen", "a non-loopback address requires http.token_file");
        }
    }

    void warn() {
        const PlannerConfig& p = out_.config.planner;
        const auto say = [this](const std::string& path, const std::string& message) {
            if (const Setting* s = find(path)) out_.warnings.push_back(line_of(placed(s->origin, message)));
        };
        if (request_.deployment && !out_.share)
            out_.warnings.emplace_back(
                "--deployment: has no effect without deployments in the configuration");
        for (const Field& field : planner_fields()) {
            const Setting* s = find(field.path());
            if (s == nullptr || duration_in(field.unit, text_of(s->node.scalar))) continue;
            const std::string warning = unit_warning(field, s->value, s->origin.kind == Kind::flag);
            if (!warning.empty()) say(field.path(), warning);
        }
        const Setting* ttft = find("ttft");
        if (p.itl > p.ttft && ttft != nullptr && unit_warning(*ttft->row.planner, ttft->value).empty() &&
            (p.mode == Mode::agg || p.mode == Mode::disagg))
            say("itl", "is higher than ttft; check that the two are not swapped");
        if (p.measure_only) {
            for (const auto* name : {"ttft", "itl", "schedules"})
                say(name, "has no effect while measure_only is true");
        }
        if (p.easy()) {
            const std::string unused =
                "has no effect with optimization_target " + std::string{to_string(p.optimization_target)};
            say("ttft", unused);
            say("itl", unused);
            for (const auto* name : {"enable_throughput_scaling", "enable_load_scaling"}) {
                const Setting* s = find(name);
                if (s != nullptr && s->row.planner->get(p) != s->value) {
                    say(name, "is overridden by optimization_target " +
                                  std::string{to_string(p.optimization_target)});
                }
            }
        }
        if (const auto why = warm_up_warning(p); why && out_.config.metrics.warmup_trace)
            say("load_predictor_warmup_trace", *why);
        if (!out_.config.metrics.warmup_trace && out_.config.warmup != WarmupConfig{})
            out_.warnings.emplace_back("warmup: has no effect without load_predictor_warmup_trace");
        for (const Problem& note : algorithm_warnings(p)) say(note.field, note.message);
        for (const Problem& note : policy_problems(out_.config, UnderClassic::warned))
            say(note.field, note.message);
        const TrafficConfig& traffic = out_.config.traffic;
        const bool discovers =
            traffic.discover_frontend && !has_traffic_source() && !p.enable_throughput_scaling;
        if (traffic.frontend_port != TrafficConfig{}.frontend_port && !discovers)
            say("traffic.frontend_port",
                "has no effect with a traffic source or traffic.discover_frontend: false");
        const KubernetesConfig& kubernetes = out_.config.kubernetes;
        for (const char* name : {"kubernetes.max_models", "kubernetes.max_models_per_namespace"}) {
            const AppField& field = *find_row(name).app;
            if (kubernetes.discover_namespaces.empty() && field.get(out_.config) != field.get(AppConfig{}))
                say(name, "has no effect without kubernetes.discover_namespaces");
        }
        const HttpConfig& http = out_.config.http;
        if (http.enable_runtime_reconfiguration && !http.system_port)
            say("enable_runtime_reconfiguration",
                "has no effect without http.system_port or DYN_SYSTEM_PORT");
        if (http.runtime_warmup_trace_dir && !http.enable_runtime_reconfiguration)
            say("runtime_warmup_trace_dir", "has no effect without enable_runtime_reconfiguration: true");
        const DeploymentConfig standard;
        if (out_.config.deployment.log_dir != standard.log_dir) say("log_dir", "has no effect");
        if (out_.config.deployment.load_metric_samples != standard.load_metric_samples) {
            say("load_metric_samples", "has no effect");
        }
    }

    // A budget holds, also if nothing tells the GPUs of a replica. The default value then does not, because
    // it would take replicas from a fleet whose operator has never asked for a limit. Generated files repeat
    // it.
    void count_unknown_gpus() {
        PlannerConfig& p = out_.config.planner;
        const bool is_virtual = out_.config.deployment.environment == DeployedBy::virtual_connector;
        if (!is_virtual || p.max_gpu_budget < 0 || scales_workloads(out_.config)) return;
        // A command with its own traffic knows its fleet, and a shared budget needs the real count.
        const bool assumes =
            p.max_gpu_budget != PlannerConfig{}.max_gpu_budget && !request_.traffic_source && !out_.share;
        for (const Role role : roles_in(p.mode)) {
            if (knows_gpus(p, role)) continue;
            const char* effect = "the GPU budget is not enforced";
            if (!p.pools.empty()) {
                effect = "a replica of a pool without gpus counts as 1 GPU";
            } else if (assumes) {
                effect = "a replica counts as 1 GPU";
                (role == Role::prefill ? p.prefill_engine_num_gpu : p.decode_engine_num_gpu) = 1;
            }
            const std::string text = std::string{to_string(role)} + "_engine_num_gpu: is not set; " + effect;
            if (request_.config) out_.warnings.push_back(line_of({place_, 0, text}));
        }
    }

    void finish() {
        for (const auto& [path, s] : gathered_.settings) out_.origins[path] = s.origin;
        mark_preset_defaults();
        out_.warnings.insert(out_.warnings.end(), gathered_.warnings.begin(), gathered_.warnings.end());
        sort_problems();
        for (const PlacedProblem& p : gathered_.problems) out_.problems.push_back(line_of(p));
        const auto repeated = std::unique(out_.problems.begin(), out_.problems.end());
        out_.problems.erase(repeated, out_.problems.end());
    }

    // Sources in the order in which they first had a problem, each by line.
    void sort_problems() {
        std::map<std::string, std::size_t> rank;
        for (const PlacedProblem& p : gathered_.problems) rank.emplace(p.place, rank.size());
        std::ranges::stable_sort(gathered_.problems, {}, [&rank](const PlacedProblem& p) {
            return std::pair{rank[p.place], p.line};
        });
    }

    // A value that nobody wrote and that the preset chooses says so, also where the preset is the default
    // one.
    void mark_preset_defaults() {
        const PlannerConfig dynamo = config_of(Preset::dynamo);
        const PlannerConfig dynaplan = config_of(Preset::dynaplan);
        const std::string name = preset_ == Preset::dynamo ? "dynamo" : "dynaplan";
        const auto mark = [&](const std::string& path) {
            out_.origins.emplace(path, Origin{Kind::preset, name, 0, path});
        };
        for (const Field& f : planner_fields()) {
            if (f.name != "preset" && f.get(dynamo) != f.get(dynaplan)) mark(f.path());
        }
        if (out_.config.deployment.graph_name)
            out_.origins.emplace("environment",
                                 Origin{Kind::environment, "DYN_PARENT_DGD_K8S_NAME", 0, "environment"});
        mark("environment");
        mark("enable_throughput_scaling");  // its default also depends on the traffic source
    }

    const ConfigRequest& request_;
    LoadedConfig& out_;
    Gathered gathered_;
    Gathered own_;       // of the deployment that is meant, where there are several
    std::string place_;  // of the document
    bool has_shared_budget_ = false;
    Preset preset_ = Preset::dynaplan;
};

}  // namespace

Environment process_environment() {
    return [](std::string_view name) -> std::optional<std::string> {
        const char* value = std::getenv(std::string{name}.c_str());
        return value == nullptr ? std::nullopt : std::optional<std::string>{value};
    };
}

Environment no_environment() {
    return [](std::string_view) { return std::optional<std::string>{}; };
}

LoadedConfig load_discovered(ConfigRequest request, SplitDocument common, const DeploymentEntry& entry) {
    request.deployment = entry.name;
    common.entries = {entry};
    // For a discovered model, a flag is only a default.
    std::erase_if(request.overrides, [&entry](const Override& flag) {
        return std::ranges::count(entry.own.root.keys, find_row(flag.field).path()) > 0;
    });
    LoadedConfig loaded;
    Loader{request, loaded}.run(&common);
    if (loaded.share) loaded.share->discovered = true;
    return loaded;
}

LoadedConfig load_listed(ConfigRequest request, const SplitDocument& document, const std::string& name) {
    request.deployment = name;
    LoadedConfig loaded;
    Loader{request, loaded, document.common.place}.run(&document);
    return loaded;
}

LoadedConfig load_config(const ConfigRequest& request) {
    LoadedConfig loaded;
    Loader{request, loaded}.run();
    return loaded;
}

}  // namespace dynaplan::app
