// The settings of the `gateway` section, and the checks that need no parser or file.
#pragma once

#include <vector>

#include "app/config/config_table.hpp"

namespace dynaplan::app {

std::vector<Problem> gateway_setting_problems(const AppConfig&);

}  // namespace dynaplan::app
