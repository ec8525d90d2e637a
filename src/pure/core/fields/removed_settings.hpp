// The settings that selected the rules of release 0.1.0. A configuration must not have them, but stored data
// does.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "core/fields/config_field.hpp"

namespace dynaplan {

[[nodiscard]] bool is_removed_switch(std::string_view dotted_name);
inline constexpr std::string_view removed_switch_message =
    "has been removed; delete it, and choose the rules with preset and optimization_target";

// The values that need the removed rules: the classic policy for latency targets under the default preset,
// and percentiles under preset dynamo.
[[nodiscard]] std::vector<Problem> removed_rule_problems(const PlannerConfig&);

// The default predictor of releases up to 0.7.0. It becomes `constant`.
[[nodiscard]] NamedValue mixed_predictor();

// Takes all of these out of a configuration that an earlier release stored. Returns a line for each setting
// whose removal can change a decision.
std::vector<std::string> drop_removed_settings(std::vector<NamedValue>& stored);

}  // namespace dynaplan
