// Which scaling policy a configuration selects, and which settings need the default one.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/fields/config_field.hpp"

namespace dynaplan {

// False for `preset: dynamo` and for a threshold target.
[[nodiscard]] bool uses_pipeline(const PlannerConfig&);

// The settings that another setting leaves without effect.
[[nodiscard]] std::vector<Problem> algorithm_warnings(const PlannerConfig&);

// Why a warm-up trace would have no effect, if so.
[[nodiscard]] std::optional<std::string> warm_up_warning(const PlannerConfig&);

// What happens if a setting that needs the default policy is used with the classic one.
enum class UnderClassic : std::uint8_t {
    invalid,         // no planner can be made
    refused,         // the configuration does not load
    not_served,      // `serve` refuses it, while `simulate` and `replay` do not use it
    not_discovered,  // refused if the top level has the classic policy, which labelled models would inherit
    warned,
};

struct DefaultPolicySetting {
    std::string_view name;
    UnderClassic kind;
    std::string_view warning = "has no effect under the classic policy";
};
[[nodiscard]] std::span<const DefaultPolicySetting> default_policy_settings();

// One for each setting of that kind that is in use under the classic policy. It names what selects that
// policy.
[[nodiscard]] std::vector<Problem> default_policy_problems(
    const PlannerConfig&, UnderClassic, const std::function<bool(std::string_view)>& is_in_use);

}  // namespace dynaplan
