// Which scaling policy a configuration selects.
#pragma once

#include <string>
#include <vector>

#include "core/fields/config_field.hpp"

namespace dynaplan {

// The rule switches of the classic policy that differ from the default preset, as dotted field names.
[[nodiscard]] std::vector<std::string> changed_classic_switches(const PlannerConfig&);

// False for `preset: dynamo`, `policy.algorithm: classic`, a threshold target or a changed rule switch.
[[nodiscard]] bool uses_pipeline(const PlannerConfig&);

// Rule switches that select the classic policy, and settings that the selected policy cannot apply.
[[nodiscard]] std::vector<Problem> algorithm_warnings(const PlannerConfig&);

}  // namespace dynaplan
