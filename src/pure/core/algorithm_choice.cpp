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
        return warnings;
    }
    unused(
        {"slo_attainment", "target_utilization", "scale_down_window_s", "scale_down_rate", "startup_time_s"},
        "has no effect under the classic policy; see policy.algorithm");
    unused({"measure_only"},
           "shows no percentiles or targets under the classic policy; see policy.algorithm");
    if (config.policy.algorithm != Algorithm::choose || config.easy()) return warnings;
    if (config.preset == Preset::dynamo) {
        warnings.push_back(
            {"policy.algorithm", "has no effect: preset dynamo always uses the classic policy"});
        return warnings;
    }
    for (const std::string& name : changed_classic_switches(config))
        warnings.push_back({name,
                            "selects the classic policy; remove it to use the default policy, or set "
                            "policy.algorithm: classic"});
    return warnings;
}

}  // namespace dynaplan
