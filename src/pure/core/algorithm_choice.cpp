#include "core/algorithm_choice.hpp"

#include <array>
#include <string_view>

#include "core/fields/config_field.hpp"

namespace dynaplan {

namespace {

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
    return config.follows_dynamo() ? "preset: dynamo" : "optimization_target";
}

}  // namespace

bool uses_pipeline(const PlannerConfig& config) { return !config.follows_dynamo() && !config.easy(); }

std::vector<Problem> algorithm_warnings(const PlannerConfig& config) {
    std::vector<Problem> warnings;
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
    } else if (config.easy()) {
        unused({"ttft_percentile", "itl_percentile"}, "has no effect unless optimization_target is sla");
    } else if (config.policy.algorithm == Algorithm::choose) {
        warnings.push_back(
            {"policy.algorithm", "has no effect: preset dynamo always uses the classic policy"});
    }
    return warnings;
}

std::optional<std::string> warm_up_warning(const PlannerConfig& config) {
    if (uses_pipeline(config)) {
        if (config.predicts_change()) return std::nullopt;
        return "has no effect with load_predictor constant; choose another predictor, or set "
               "forecast_quantile";
    }
    if (config.enable_throughput_scaling) return std::nullopt;
    if (!config.easy()) return "has no effect while enable_throughput_scaling is off";
    return "has no effect with optimization_target " + std::string{to_string(config.optimization_target)};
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
