// Checks a configuration against the table of the settings that need the default policy.
#pragma once

#include <vector>

#include "app/config/config_app.hpp"
#include "core/algorithm_choice.hpp"

namespace dynaplan::app {

// One for each setting of that kind that is in use under the classic policy.
[[nodiscard]] std::vector<Problem> policy_problems(const AppConfig&, UnderClassic);

}  // namespace dynaplan::app
