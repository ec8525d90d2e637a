// Tables for a terminal, from the JSON of a planner. Internal to .cpp files.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include <nlohmann/json.hpp>

namespace dynaplan::app {

using TextRow = std::vector<std::string>;

// Aligned columns. Control characters, which a model's name may have, become question marks.
[[nodiscard]] std::string table_text(const std::vector<TextRow>&);
[[nodiscard]] std::string terminal_text(std::string);

[[nodiscard]] std::optional<double> number_at(const nlohmann::ordered_json& object, const char* key);
// Three significant digits, with all whole ones; a dash if it is unknown.
[[nodiscard]] std::string figure_text(std::optional<double>);
// Rounded down, so that only a full share reads 100%.
[[nodiscard]] std::string share_text(std::optional<double>);

}  // namespace dynaplan::app
