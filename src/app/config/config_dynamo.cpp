#include "app/config/config_dynamo.hpp"

#include <algorithm>
#include <cmath>
#include <filesystem>
#include <map>
#include <string_view>
#include <system_error>
#include <variant>

#include "app/config/config_words.hpp"
#include "core/algorithm_choice.hpp"

namespace dynaplan::app {
namespace {

Origin variable_origin(const std::string& variable) { return {Origin::Kind::environment, variable, 0, ""}; }

bool divides(double step, Seconds interval) {
    constexpr double tolerance = 1e-9;
    const double ratio = interval.count() / step;
    return std::abs(ratio - std::round(ratio)) <= tolerance * ratio;
}

class DynamoRules {
public:
    DynamoRules(const Environment& environment, Gathered& gathered, LoadedConfig& loaded)
        : environment_{environment}, gathered_{gathered}, loaded_{loaded}, config_{loaded.config} {}

    void apply() {
        infer_sources();
        infer_store();
        apply_request_timeout();
        apply_utilization();
        check_startup_scaling();
        check_scale_interval();
        check_power();
        warn_ignored();
    }

private:
    [[nodiscard]] bool written(const std::string& path) const {
        const Setting* setting = gathered_.find(path);
        return setting != nullptr && setting->origin.kind != Origin::Kind::environment;
    }
    [[nodiscard]] bool has_variable(std::string_view name) const {
        return !environment_(name).value_or("").empty();
    }
    [[nodiscard]] const Origin& origin(const std::string& path) const {
        return gathered_.settings.at(path).origin;
    }

    void use_event_plane(const Origin& cause) {
        if (written("bus.plane") || config_.bus.plane == Plane::event) return;
        config_.bus.plane = Plane::event;
        loaded_.origins["bus.plane"] = cause;
    }

    // The operator sets no variable for Dynamo's defaults: the ZeroMQ event plane and discovery in etcd.
    void infer_sources() {
        if (!config_.scrape.targets.empty() || gathered_.has_items("bus.endpoints")) return;
        if (has_variable("DYN_EVENT_PLANE")) use_event_plane(variable_origin("DYN_EVENT_PLANE"));
        // A planner that answers scale requests may have no engines of its own.
        if (config_.scale_requests.enabled && config_.bus.plane == Plane::engine) return;
        if (config_.deployment.graph_name) use_event_plane(variable_origin("DYN_PARENT_DGD_K8S_NAME"));
        if (gathered_.find("discovery.backend") != nullptr) {
            if (is_dynamo_discovery(config_.discovery.backend)) use_event_plane(origin("discovery.backend"));
            return;
        }
        // These buses work without discovery, and their engines need not register in etcd. But a planner for
        // VirtualConnector clients has an etcd, whatever its bus is.
        const bool has_clients = is_virtual() && sign_of_file_store().empty() &&
                                 (!written("decisions.store") || config_.decisions.store == StoreKind::etcd);
        const bool standalone_bus = config_.bus.transport == Transport::nats || config_.bus.broker;
        const bool by_variable = has_variable("ETCD_ENDPOINTS");
        const bool by_bus = !names_bus() && (by_variable || (is_virtual() && !standalone_bus));
        if (!has_clients && !by_bus) return;
        config_.discovery.backend = DiscoveryBackend::etcd;
        loaded_.origins["discovery.backend"] = etcd_origin();
        use_event_plane(etcd_origin());
    }

    [[nodiscard]] bool is_virtual() const {
        return written("environment") && config_.deployment.environment == DeployedBy::virtual_connector;
    }
    [[nodiscard]] bool names_bus() const {
        return (written("bus.transport") && config_.bus.transport == Transport::nats) ||
               (written("bus.broker") && config_.bus.broker);
    }
    [[nodiscard]] Origin etcd_origin() const {
        return has_variable("ETCD_ENDPOINTS") ? variable_origin("ETCD_ENDPOINTS") : origin("environment");
    }

    // Switching stores would restart the decision ids, so any sign that the file store is in use keeps it.
    [[nodiscard]] std::string sign_of_file_store() const {
        const std::string file = config_.decisions.path + "/decisions";
        std::error_code ignored;
        if (std::filesystem::exists(file, ignored)) return excerpt(file) + " exists";
        if (written("decisions.path")) return "decisions.path is set";
        return loaded_.share ? "the configuration has `deployments`" : "";
    }

    [[nodiscard]] std::string reason_for_file_store() const {
        if (std::string sign = sign_of_file_store(); !sign.empty()) return sign;
        // Without the variable, only discovery shows that there is an etcd.
        if (has_variable("ETCD_ENDPOINTS")) return "";
        if (config_.discovery.backend != DiscoveryBackend::etcd || !config_.scrape.targets.empty())
            return "ETCD_ENDPOINTS is not set and workers are not discovered in etcd";
        return config_.bus.endpoints.empty() ? "" : "ETCD_ENDPOINTS is not set and bus.endpoints is";
    }

    void infer_store() {
        if (!is_virtual() || written("decisions.store")) return;
        // A planner that only answers scale requests has no VirtualConnector clients.
        if (config_.scale_requests.enabled && config_.bus.plane == Plane::engine &&
            !has_variable("ETCD_ENDPOINTS"))
            return;
        if (const std::string reason = reason_for_file_store(); !reason.empty()) {
            gathered_.warn("environment",
                           "decisions stay in the file store because " + reason +
                               ", so VirtualConnector clients do not see them. Set decisions.store: "
                               "etcd to publish them in etcd (ids are not carried over), or "
                               "decisions.store: file to silence this warning");
            return;
        }
        config_.decisions.store = StoreKind::etcd;
        loaded_.origins["decisions.store"] = etcd_origin();
    }

    void apply_request_timeout() {
        if (!config_.metrics.pulling_request_timeout_s) return;
        const std::string path = "metric_pulling_prometheus_request_timeout_seconds";
        const Seconds timeout{*config_.metrics.pulling_request_timeout_s};
        if (written("traffic.query_timeout_s") && config_.traffic.query_timeout != timeout) {
            gathered_.warn(path, "is overridden by traffic.query_timeout_s");
            return;
        }
        config_.traffic.query_timeout = timeout;
        loaded_.origins["traffic.query_timeout_s"] = origin(path);

        // Queries get this share of the wait. The wait gets at most the same share of its interval.
        constexpr double share = 0.9;
        PlannerConfig& planner = config_.planner;
        const Seconds wait = std::min<Seconds>(Seconds{std::ceil(timeout.count() / share)},
                                               planner.throughput_adjustment_interval * share);
        if (!written("traffic_wait_s") && wait > planner.traffic_wait) {
            planner.traffic_wait = wait;
            loaded_.origins["traffic_wait_s"] = origin(path);
        }
        if (planner.traffic_wait < timeout / share) {
            gathered_.warn(
                path, "is limited by traffic_wait_s (" + text_of(planner.traffic_wait.count()) +
                          " s); raise " +
                          (written("traffic_wait_s") ? "traffic_wait_s" : "throughput_adjustment_interval"));
        }
    }

    // Every generated configuration has the default, 1, so that value leaves the headroom to slo_attainment.
    void apply_utilization() {
        const std::string path = "throughput_target_utilization";
        const Setting* share = gathered_.find(path);
        if (share == nullptr || share->value == share->row.later->standard) return;
        const Row row = find_row("target_utilization");
        const auto percent = coerce(*row.info(), FieldValue{100.0 * std::get<double>(share->value)});
        if (!percent) {
            gathered_.refuse(path, "must be from 0.05 to 1, not " + text_of(share->value));
        } else if (config_.planner.target_utilization) {
            gathered_.warn(path, "is overridden by target_utilization");
        } else {
            row.planner->set(config_.planner, *percent);
            gathered_.settings[row.path()] = Setting{row, share->origin, *percent, {}};
        }
    }

    void check_startup_scaling() {
        const std::string path = "allow_throughput_scale_up_during_startup";
        const Setting* allow = gathered_.find(path);
        if (allow != nullptr && allow->value == FieldValue{true} && !uses_pipeline(config_.planner))
            gathered_.warn(path, "has no effect under the classic policy");
    }

    void check_scale_interval() {
        const std::string path = "scheduling.scale_interval_seconds";
        const Setting* setting = gathered_.find(path);
        const double* step = setting != nullptr ? std::get_if<double>(&setting->value) : nullptr;
        if (step == nullptr) return;
        const auto check = [&](const std::string& name, Seconds interval) {
            if (!divides(*step, interval))
                gathered_.refuse(path, "must divide " + name + " (" + text_of(interval.count()) +
                                           " s) or be null, not " + text_of(*step));
        };
        check("load_adjustment_interval", config_.planner.load_adjustment_interval);
        if (config_.planner.enable_throughput_scaling)
            check("throughput_adjustment_interval", config_.planner.throughput_adjustment_interval);
    }

    void check_power() {
        const PlannerConfig& planner = config_.planner;
        if (planner.enable_power_awareness && planner.mode == Mode::agg)
            gathered_.refuse("enable_power_awareness",
                             "the power budget is not supported in mode agg; use max_gpu_budget");
        if (planner.total_gpu_power_limit && !planner.enable_power_awareness)
            gathered_.warn("total_gpu_power_limit", "has no effect without enable_power_awareness: true");
    }

    // One warning per missing feature, however many of its fields are set.
    void warn_ignored() {
        std::map<std::string_view, Origin> features;
        for (const auto& [path, setting] : gathered_.settings) {
            const LaterField* field = setting.row.later;
            if (field == nullptr || !field->harmless || field->missing.empty() ||
                setting.value == field->standard)
                continue;
            const auto [entry, inserted] = features.emplace(field->missing, setting.origin);
            if (!inserted) entry->second.name += ", " + path;
        }
        for (const auto& [reason, at] : features)
            gathered_.warnings.push_back(line_of(placed(at, "ignored: " + std::string{reason})));
    }

    const Environment& environment_;
    Gathered& gathered_;
    LoadedConfig& loaded_;
    AppConfig& config_;
};

}  // namespace

void apply_dynamo_rules(const Environment& environment, Gathered& gathered, LoadedConfig& loaded) {
    DynamoRules{environment, gathered, loaded}.apply();
}

bool allows_unknown(const ConfigRequest& request) {
    // The chart sets the graph's name too, but only the operator names the component.
    return request.allow_unknown || (request.environment("DYN_COMPONENT") == "planner" &&
                                     !request.environment("DYN_PARENT_DGD_K8S_NAME").value_or("").empty());
}

bool is_given(const LoadedConfig& loaded, const std::string& path) {
    const auto found = loaded.origins.find(path);
    return found != loaded.origins.end() && found->second.kind > Origin::Kind::preset;
}

bool is_dynamo_discovery(DiscoveryBackend backend) {
    return backend == DiscoveryBackend::file || backend == DiscoveryBackend::etcd ||
           backend == DiscoveryBackend::kubernetes;
}

std::vector<std::string> differing_defaults(const LoadedConfig& loaded) {
    const AppConfig& config = loaded.config;
    const PlannerConfig& planner = config.planner;
    const bool with_dynamo = config.deployment.environment != DeployedBy::virtual_connector ||
                             config.deployment.graph_name || is_dynamo_discovery(config.discovery.backend);
    std::vector<std::string> lines;
    if (!with_dynamo || !config.scrape.targets.empty()) return lines;
    // With discovery, the transport follows the workers.
    if (!is_dynamo_discovery(config.discovery.backend) && config.bus.endpoints.empty() &&
        is_given(loaded, "bus.server") && !is_given(loaded, "bus.transport")) {
        lines.emplace_back(
            "bus.transport: defaults to zmq, so the NATS server is not used. If the workers publish on NATS, "
            "as Dynamo 1.1 does by default, set DYN_EVENT_PLANE=nats");
    }
    if (planner.preset == Preset::dynamo || planner.easy()) return lines;
    if (!is_given(loaded, "optimization_target")) {
        lines.push_back("optimization_target: defaults to sla (TTFT " + text_of(planner.ttft.count()) +
                        " ms, ITL " + text_of(planner.itl.count()) +
                        " ms). For Dynamo's default, set optimization_target: throughput");
    }
    if (!planner.enable_throughput_scaling && !is_given(loaded, "enable_throughput_scaling")) {
        lines.emplace_back(
            "metric_pulling_prometheus_endpoint: is not set, so throughput scaling is off. For Dynamo's "
            "default, which queries the cluster's Prometheus, set enable_throughput_scaling: true");
    }
    if (!is_given(loaded, "traffic.accept_length") && has_decode(planner.mode) &&
        config.deployment.backend != Backend::mocker && config.traffic.scrape_urls.empty()) {
        lines.emplace_back(
            "traffic.accept_length: defaults to false, so with speculative decoding the ITL is that of a "
            "whole pass. For Dynamo's default, set traffic.accept_length: true");
    }
    return lines;
}

}  // namespace dynaplan::app
