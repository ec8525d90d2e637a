// Durations that are written with a unit, as in Prometheus: 500ms, 0.5s, 2m or 1h30m.
#pragma once

#include <optional>
#include <string_view>

#include "core/fields/config_field.hpp"

namespace dynaplan {

// The same syntax as a regular expression.
inline constexpr std::string_view duration_pattern = R"(^ *(([0-9]+\.?[0-9]*|\.[0-9]+) *(ms|[smhdwy]) *)+$)";

// The duration as a number of `unit`, such as "ms". Empty for any other text, including a bare number.
[[nodiscard]] std::optional<double> duration_in(std::string_view unit, std::string_view text);

[[nodiscard]] bool is_duration_field(const FieldInfo&);

// Converts a duration to a number in the unit of its field. Any other value is left for coerce().
// Call this where input arrives. The answers of coerce() are journaled, so it cannot learn new forms.
[[nodiscard]] Result<FieldValue> in_field_unit(const FieldInfo&, const FieldValue&);

}  // namespace dynaplan
