// The tables of `dynaplan status --engines`. Internal to .cpp files.
#pragma once

#include <string>

#include <nlohmann/json.hpp>

namespace dynaplan::app {

// For the answer of /v1/engines.
[[nodiscard]] std::string engines_text(const nlohmann::ordered_json& answer);

}  // namespace dynaplan::app
