// The body of PATCH /engine/planner/config, Dynamo's conditional update of a running planner.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/fields/config_field.hpp"
#include "core/result.hpp"

namespace dynaplan::wire {

struct UpdatableField {
    std::string_view name;  // Dynamo's spelling, which find_field() accepts
    bool of_predictor = false;
};
// Sorted by name.
std::span<const UpdatableField> updatable_fields();

struct ConfigUpdate {
    std::string instance_id;
    std::int64_t expected_revision = 0;
    std::string request_id;
    std::vector<NamedValue> config;  // not empty, sorted by name
    std::optional<std::string> warmup_trace;
    bool cold_start = false;
    bool operator==(const ConfigUpdate&) const = default;
};

struct ConfigUpdateError {
    std::string message;
    bool malformed = false;  // the body is not JSON
};

// Checks names and types. The caller checks values against the planner's configuration.
tl::expected<ConfigUpdate, ConfigUpdateError> parse_config_update(std::string_view body);

}  // namespace dynaplan::wire
