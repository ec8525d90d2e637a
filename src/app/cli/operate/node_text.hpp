// The parts of `status` and `usage` about nodes and teams, from the JSON of a planner. Each is empty if that
// has none.
#pragma once

#include <string>

#include <nlohmann/json_fwd.hpp>

namespace dynaplan::app {

[[nodiscard]] std::string teams_text(const nlohmann::ordered_json& status);
[[nodiscard]] std::string node_status_text(const nlohmann::ordered_json& status);
[[nodiscard]] std::string node_usage_text(const nlohmann::ordered_json& usage);

}  // namespace dynaplan::app
