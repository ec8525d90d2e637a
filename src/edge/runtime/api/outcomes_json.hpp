// What requests got, by the last tick's report if there is one. /v1/state and /v1/events share these parts.
#pragma once

#include <optional>
#include <string>

#include "core/effect.hpp"

namespace dynaplan::runtime {

// An object, or null while no source reports.
[[nodiscard]] std::string measured_json(const std::optional<DiagnosticsReport>&);
// An object with the attainment of each role and its source. Empty under the classic policy.
[[nodiscard]] std::string attainment_json(const std::optional<DiagnosticsReport>&);
// An object with the stages of each role, if one has any.
[[nodiscard]] std::optional<std::string> stages_json(const std::optional<DiagnosticsReport>&);

}  // namespace dynaplan::runtime
