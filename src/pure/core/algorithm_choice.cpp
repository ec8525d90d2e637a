#include "core/algorithm_choice.hpp"

#include <algorithm>
#include <array>
#include <string_view>

#include "core/fields/config_field.hpp"

namespace dynaplan {

namespace {

// Enumerated policy fields that have a meaning in the pipeline. All numeric policy fields have one.
constexpr auto shared_switches =
    std::to_array<std::string_view>({"algorithm", "trigger", "scale_to_zero", "equal_decision",
                                     "forecast_study", "kalman_warmup", "warmup_trace", "arima_search"});

constexpr auto need_default_policy = std::to_array<DefaultPolicySetting>({
    {"pools", UnderClassic::invalid},
    {"gateway.scrape_urls", UnderClassic::refused},
    {"gateway.prometheus_url", UnderClassic::refused},
    {"gateway.push", UnderClassic::refused},
    {"kubernetes.watch_nodes", UnderClassic::refused},
    {"kubernetes.whole_nodes", UnderClassic::refused},
    {"kubernetes.pod_deletion_cost", UnderClassic::refused},
    {"kubernetes.discover_namespaces", UnderClassic::not_discovered},
    {"scrape.targets", UnderClassic::not_served},
    {"traffic.policy_classes", UnderClassic::not_served},
    {"slo_attainment", UnderClassic::warned},
    {"target_utilization", UnderClassic::warned},
    {"scale_down_window_s", UnderClassic::warned},
    {"scale_down_rate", UnderClassic::warned},
    {"startup_time_s", UnderClassic::warned},
    {"schedules", UnderClassic::warned},
    {"traffic.scrape_interval_s", UnderClassic::warned},
    {"traffic.frontend_port", UnderClassic::warned},
    {"measure_only", UnderClassic::warned, "shows no percentiles or targets under the classic policy"},
});

std::string classic_policy_cause(const PlannerConfig& config) {
    if (config.preset == Preset::dynamo) return "preset: dynamo";
    if (config.easy()) return "optimization_target";
    if (config.policy.algorithm == Algorithm::classic) return "policy.algorithm";
    return changed_classic_switches(config).front();
}

}  // namespace

std::vector<std::string> changed_classic_switches(const PlannerConfig& config) {
    const PlannerConfig defaults;
    std::vector<std::string> changed;
    for (const Field& field : planner_fields()) {
        if (field.section != "policy" || field.type != FieldType::enumeration) continue;
        if (std::ranges::find(shared_switches, field.name) != shared_switches.end()) continue;
        if (field.get(config) != field.get(defaults)) changed.push_back(field.path());
    }
    return changed;
}

bool uses_pipeline(const PlannerConfig& config) {
    return config.preset == Preset::dynaplan && config.policy.algorithm == Algorithm::choose &&
           !config.easy() && changed_classic_switches(config).empty();
}

std::vector<Problem> switch_warnings(const PlannerConfig& config) {
    std::vector<Problem> warnings;
    if (config.policy.algorithm != Algorithm::choose || config.easy() || config.preset == Preset::dynamo)
        return warnings;
    for (const std::string& name : changed_classic_switches(config))
        warnings.push_back({name,
                            "selects the classic policy; remove it to use the default policy, or set "
                            "policy.algorithm: classic"});
    return warnings;
}

std::vector<Problem> algorithm_warnings(const PlannerConfig& config) {
    std::vector<Problem> warnings = switch_warnings(config);
    const auto unused = [&](std::initializer_list<const char*> names, const char* why) {
        for (const char* name : names) {
            const Field& field = *find_field(name);
            if (field.get(config) != field.get(PlannerConfig{})) warnings.push_back({name, why});
        }
    };
    if (uses_pipeline(config)) {
        if (config.target_utilization)
            unused({"slo_attainment", "ttft_percentile", "itl_percentile"},
                   "has no effect while target_utilization is set");
        else if (config.ttft_percentile && config.itl_percentile)
            unused({"slo_attainment"}, "has no effect while both ttft_percentile and itl_percentile are set");
    } else if (config.preset == Preset::dynamo && config.policy.algorithm == Algorithm::choose &&
               !config.easy()) {
        warnings.push_back(
            {"policy.algorithm", "has no effect: preset dynamo always uses the classic policy"});
    }
    return warnings;
}

std::span<const DefaultPolicySetting> default_policy_settings() { return need_default_policy; }

std::vector<Problem> default_policy_problems(const PlannerConfig& config, UnderClassic kind,
                                             const std::function<bool(std::string_view)>& is_in_use) {
    std::vector<Problem> problems;
    if (uses_pipeline(config)) return problems;
    for (const DefaultPolicySetting& setting : need_default_policy) {
        if (setting.kind != kind || !is_in_use(setting.name)) continue;
        const std::string cause = classic_policy_cause(config);
        problems.push_back(
            {std::string{setting.name}, kind == UnderClassic::warned
                                            ? std::string{setting.warning} + ", which " + cause + " selects"
                                            : "needs the default policy; remove it, or remove " + cause +
                                                  ", which selects the classic policy"});
    }
    return problems;
}

}  // namespace dynaplan
