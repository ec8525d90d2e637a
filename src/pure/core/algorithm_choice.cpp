#include "core/algorithm_choice.hpp"

#include <algorithm>
#include <array>
#include <string_view>

#include "core/config_field.hpp"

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

}  // namespace dynaplan
