#include "core/fields/removed_settings.hpp"

#include <algorithm>
#include <array>

#include "core/printable.hpp"

namespace dynaplan {

namespace {

// Each preset behaves as its value of the switch did.
struct RemovedSwitch {
    std::string_view name;
    std::string_view dynamo;
    std::string_view dynaplan;
};

constexpr auto removed_switches = std::to_array<RemovedSwitch>({
    {"policy.fpm_sampling", "latest_per_tick", "every"},
    {"policy.regression_scope", "fleet", "engine"},
    {"policy.averages", "counted", "timed"},
    {"policy.regression_fit", "ols", "nonnegative"},
    {"policy.retirement", "reference", "oldest"},
    {"policy.axis_bounds", "reference", "robust"},
    {"policy.reconcile", "strict", "tolerant"},
    {"policy.partial_knowledge", "reference", "per_role"},
    {"policy.scaling_guard", "reference", "always"},
    {"policy.scale_down_check", "threshold", "consolidation"},
    {"policy.unreachable_sla", "reference", "ignore"},
    {"policy.load_step", "one", "queue"},
    {"policy.traffic_unknown", "reference", "hold"},
    {"policy.traffic_idle", "reference", "carry_lengths"},
    {"policy.profile_use", "reference", "measured"},
    {"policy.forecast_bound", "none", "zero"},
    {"policy.demand", "windows", "reports"},
    {"policy.forecast_horizon", "next_window", "startup"},
    {"policy.hit_rate", "forecast", "last_value"},
    {"policy.last_clamp", "reference", "always"},
    {"policy.budget_clamp", "reference", "shrink_only"},
    {"policy.infeasible_budget", "zero", "refuse"},
    {"policy.estimate_floor", "reference", "fit_range"},
});

constexpr std::size_t stored_value_shown = 40;

const RemovedSwitch* find_removed_switch(std::string_view name) {
    const auto* found = std::ranges::find(removed_switches, name, &RemovedSwitch::name);
    return found == removed_switches.end() ? nullptr : found;
}

bool affects_removed_rules(std::string_view name) {
    return name == "preset" || name == "optimization_target" || name == "policy.algorithm" ||
           name == "ttft_percentile" || name == "itl_percentile";
}

}  // namespace

bool is_removed_switch(std::string_view dotted_name) { return find_removed_switch(dotted_name) != nullptr; }

std::vector<Problem> removed_rule_problems(const PlannerConfig& config) {
    std::vector<Problem> problems;
    if (config.easy()) return problems;
    if (!config.follows_dynamo()) {
        if (config.policy.algorithm == Algorithm::classic)
            problems.push_back(
                {"policy.algorithm",
                 "classic has been removed for optimization_target sla; delete it to use the "
                 "default policy, or set preset: dynamo and keep your optimization_target and environment"});
        return problems;
    }
    const std::string needs_default =
        "needs the default policy; remove it, or remove preset: dynamo, which meets the mean";
    if (config.ttft_percentile) problems.push_back({"ttft_percentile", needs_default});
    if (config.itl_percentile) problems.push_back({"itl_percentile", needs_default});
    return problems;
}

NamedValue mixed_predictor() { return {"load_predictor", std::string{"auto"}}; }

std::vector<std::string> drop_removed_settings(std::vector<NamedValue>& stored) {
    std::ranges::replace(stored, mixed_predictor(), NamedValue{"load_predictor", std::string{"constant"}});
    PlannerConfig config;
    for (const auto& [name, value] : stored) {
        if (!affects_removed_rules(name)) continue;
        const Field& field = *find_field(name);
        if (const auto valid = coerce(field, value)) field.set(config, *valid);
    }
    const std::vector<Problem> refused = removed_rule_problems(config);
    std::vector<std::string> changes;
    std::erase_if(stored, [&](const NamedValue& setting) {
        const RemovedSwitch* removed = find_removed_switch(setting.first);
        if (removed == nullptr && std::ranges::count(refused, setting.first, &Problem::field) == 0)
            return false;
        const std::string value = text_of(setting.second);
        if (removed == nullptr || value != (config.follows_dynamo() ? removed->dynamo : removed->dynaplan))
            changes.push_back("the setting " + setting.first + ": " + printable(value, stored_value_shown) +
                              " no longer applies");
        return true;
    });
    return changes;
}

}  // namespace dynaplan
