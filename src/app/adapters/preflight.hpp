#pragma once

#include <string>
#include <vector>

#include "app/config/config_app.hpp"

namespace dynaplan::app {

// Everything about bus and discovery that cannot work, one line each with the remedy.
std::vector<std::string> source_problems(const AppConfig&);

}  // namespace dynaplan::app
