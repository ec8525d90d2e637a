// Dynamo's fields for features that Dynaplan does not have. A value other than the default is refused if
// ignoring it could break a limit or a policy. Otherwise it gets a warning.
#include "app/config/config_table.hpp"

namespace dynaplan::app {
namespace {

LaterField later(std::string_view section, std::string_view name, FieldType type, FieldValue standard,
                 std::string_view missing) {
    LaterField f;
    f.info.section = section;
    f.info.name = name;
    f.info.type = type;
    f.info.nullable = std::holds_alternative<std::monostate>(standard);
    f.standard = std::move(standard);
    f.missing = missing;
    f.info.help = "Not supported: accepted at its default only.";
    return f;
}

LaterField structure(std::string_view section, std::string_view name, std::string_view missing) {
    LaterField f = later(section, name, FieldType::text, FieldValue{}, missing);
    f.structured = true;
    return f;
}

LaterField ignored(LaterField f) {
    f.harmless = true;
    f.info.help = "Not supported: ignored with a warning.";
    return f;
}

LaterField positive(LaterField f) {
    f.info.minimum = 0;
    f.info.above_minimum = true;
    return f;
}

// Its other fields have no effect in Dynamo while the switches are off.
LaterField switched(std::string_view name, std::vector<std::string_view> switches, std::string_view missing) {
    LaterField f = ignored(structure("", name, missing));
    f.switches = std::move(switches);
    return f;
}

// config_dynamo.cpp gives it its effect.
LaterField translated(std::string_view name, FieldType type, FieldValue standard, std::string_view help) {
    LaterField f = ignored(later("", name, type, std::move(standard), ""));
    f.info.help = help;
    return f;
}

constexpr std::string_view no_estimator =
    "NVIDIA's estimator is not supported; performance models are learned from the fleet";
constexpr std::string_view no_plugins = "gRPC plug-ins are not supported";
constexpr std::string_view no_batches =
    "Dynamo's batch scheduling is not supported; see docs/guides/batch.md";

std::vector<LaterField> top_level() {
    using enum FieldType;
    std::vector<LaterField> rows;
    // The sweep runs before the deployment, outside the planner.
    LaterField sweeping = later("", "pre_deployment_sweeping_mode", enumeration, std::string{"rapid"}, "");
    sweeping.info.values = {"none", "rapid", "thorough"};
    sweeping.info.nullable = true;
    sweeping.info.help = "Pre-deployment profiling mode. Has no effect on the planner.";
    sweeping.harmless = true;
    rows.push_back(sweeping);
    for (const char* name : {"aic_interpolation", "aic_perf_model", "ais_perf_model"})
        rows.push_back(ignored(structure("", name, no_estimator)));
    rows.push_back(structure("", "retune", "retuning is not supported"));
    rows.push_back(later("", "global_planner_managed_allocation", boolean, false,
                         "allocation managed by the global planner is not supported"));
    rows.push_back(later("batch_scheduling", "enabled", boolean, false, no_batches));
    for (const char* name : {"gateway", "metrics", "redis", "pool"})
        rows.push_back(ignored(structure("batch_scheduling", name, no_batches)));
    LaterField interval = ignored(positive(later("scheduling", "scale_interval_seconds", number, {}, "")));
    interval.info.help = "Must divide the adjustment intervals. Does not change when scaling runs.";
    rows.push_back(interval);
    return rows;
}

std::vector<LaterField> scaling_rules() {
    using enum FieldType;
    constexpr std::string_view no_sizing = "Dynamo's other ways to size a fleet are not supported";
    constexpr std::string_view no_delays =
        "Dynamo's delays are not supported (scale_down_window_s and scale_down_rate slow scale-downs)";
    constexpr std::string_view no_policy = "Dynamo's optional policies are not supported";
    return {
        positive(translated("throughput_target_utilization", number, 1.0,
                            "From 0.05 to below 1, sets target_utilization. Above 1, it is refused.")),
        translated("allow_throughput_scale_up_during_startup", boolean, false,
                   "With either value, the default policy follows a rising load while replicas start."),
        later("", "throughput_require_eligible_capacity", boolean, false, no_sizing),
        later("", "throughput_mode", text, std::string{"floor"}, no_sizing),
        later("", "load_agg_itl_estimate", text, std::string{"worst_case"}, no_sizing),
        later("", "load_scale_cooldown_seconds", number, 0.0, no_delays),
        later("", "load_scale_down_min_completion_ratio", number, {}, no_delays),
        later("", "load_scale_down_spacing_request_factor", number, 0.0, no_delays),
        later("", "load_scale_down_hold_share_ticks", number, 0.0, no_delays),
        switched("burst_scaling",
                 {"throughput.peak_demand", "throughput.sla_feedback", "load.scale_down_floor",
                  "load.observed_latency"},
                 no_policy),
        switched("mpc_scaling", {"enabled"}, no_policy),
        switched("agent_scaling", {"enabled"}, no_policy),
    };
}

std::vector<LaterField> plugins() {
    using enum FieldType;
    constexpr std::string_view s = "scheduling";
    constexpr std::string_view g = "scheduling.gateway";
    constexpr std::string_view r = "plugin_registration";
    constexpr std::string_view t = "plugin_registration.transport";
    return {
        ignored(positive(later(s, "tick_max_duration_seconds", number, 30.0, no_plugins))),
        structure(s, "external_plugins", no_plugins),
        later(g, "enabled", boolean, false, no_plugins),
        ignored(later(g, "listen", text, std::string{"unix:///var/run/dynamo/planner/registry.sock"},
                      no_plugins)),
        ignored(later(g, "allow_insecure", boolean, false, no_plugins)),
        ignored(structure("plugin_registration.auth", "trusted_sources", no_plugins)),
        ignored(structure("plugin_registration.auth", "static_secrets", no_plugins)),
        ignored(later(t, "allow_insecure_grpc", boolean, false, no_plugins)),
        ignored(later(t, "request_timeout_seconds", number, 5.0, no_plugins)),
        ignored(later(t, "keepalive_time_ms", integer, std::int64_t{30000}, no_plugins)),
        ignored(later(t, "max_message_size_bytes", integer, std::int64_t{10485760}, no_plugins)),
        ignored(later(r, "protocol_version_min", text, std::string{"1.0"}, no_plugins)),
        ignored(later(r, "protocol_version_max", text, std::string{"1.0"}, no_plugins)),
        ignored(later(r, "heartbeat_timeout_seconds", number, 15.0, no_plugins)),
        ignored(later(r, "heartbeat_missed_threshold", integer, std::int64_t{2}, no_plugins)),
        structure(r, "in_process_plugins", no_plugins),
        ignored(later("plugin_registration.admin", "mode", text, std::string{"allow_all"}, no_plugins)),
    };
}

}  // namespace

std::span<const LaterField> later_fields() {
    static const auto rows = [] {
        std::vector<LaterField> all = top_level();
        for (const auto& more : {scaling_rules(), plugins()}) all.insert(all.end(), more.begin(), more.end());
        return all;
    }();
    return rows;
}

}  // namespace dynaplan::app
