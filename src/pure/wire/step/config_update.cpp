#include "wire/step/config_update.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include "core/duration.hpp"
#include "core/printable.hpp"
#include "wire/base/json_at_path.hpp"

namespace dynaplan::wire {

namespace {

using nlohmann::json;

constexpr auto fields = std::to_array<UpdatableField>({
    {"decode_min_endpoint"},
    {"decode_scale_down_kv_rate"},
    {"decode_scale_up_kv_rate"},
    {"itl_ms"},
    {"kalman_min_points", true},
    {"kalman_q_level", true},
    {"kalman_q_trend", true},
    {"kalman_r", true},
    {"load_predictor", true},
    {"load_predictor_log1p", true},
    {"load_scaling_down_sensitivity"},
    {"max_gpu_budget"},
    {"max_throughput_scaling_replicas"},
    {"min_endpoint"},
    {"min_gpu_budget"},
    {"prefill_min_endpoint"},
    {"prefill_scale_down_queue_tokens"},
    {"prefill_scale_up_queue_tokens"},
    {"prophet_window_size", true},
    {"ttft_ms"},
});

constexpr std::size_t name_bytes_shown = 60;

bool is_request_id(std::string_view id) {
    constexpr std::size_t max_length = 128;
    const auto alphanumeric = [](char c) {
        return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
    };
    return !id.empty() && id.size() <= max_length && alphanumeric(id.front()) &&
           std::ranges::all_of(id,
                               [&](char c) { return alphanumeric(c) || c == '_' || c == '.' || c == '-'; });
}

// Unlike a configuration file, this API does not convert "3" or 3.0 to an integer.
Result<FieldValue> read_value(const FieldInfo& field, const json& value) {
    if (value.is_null() && field.nullable) return FieldValue{};
    if (value.is_string() && duration_in(field.unit, value.get<std::string>()))
        return in_field_unit(field, value.get<std::string>());
    switch (field.type) {
        case FieldType::boolean:
            if (!value.is_boolean()) return failure("must be true or false");
            return FieldValue{value.get<bool>()};
        case FieldType::integer:
            if (!value.is_number_integer()) return failure("must be an integer");
            if (value.is_number_unsigned() && !count_at(value, {})) return failure("is too large");
            return FieldValue{value.get<std::int64_t>()};
        case FieldType::number:
            if (!value.is_number()) return failure("must be a number");
            return FieldValue{value.get<double>()};
        case FieldType::text:
        case FieldType::enumeration: break;
    }
    if (!value.is_string()) return failure("must be a string");
    return FieldValue{value.get<std::string>()};
}

Result<std::vector<NamedValue>> read_config(const json* config) {
    if (config == nullptr || !config->is_object() || config->empty())
        return failure("config: must be an object with at least one field");
    std::vector<NamedValue> values;
    for (const auto& item : config->items()) {
        const std::string& name = item.key();
        if (std::ranges::none_of(fields, [&](const UpdatableField& f) { return f.name == name; }))
            return failure("config." + printable(name, name_bytes_shown) +
                           ": is not in supported_fields of GET /engine/planner/config");
        auto value = read_value(*dynaplan::find_field(name), item.value());
        if (!value) return failure("config." + name + ": " + value.error().message);
        values.emplace_back(name, std::move(*value));
    }
    return values;
}

Result<void> read_warm_up(const json& root, ConfigUpdate& update) {
    if (at_path(root, {"warmup_trace"}) != nullptr) {
        const std::string path = text_at(root, {"warmup_trace"}).value_or("");
        if (path.empty() || std::ranges::any_of(path, [](unsigned char c) { return c < ' '; }))
            return failure("warmup_trace: must be a file name");
        update.warmup_trace = path;
    }
    if (const auto cold = root.find("cold_start"); cold != root.end()) {
        if (!cold->is_boolean()) return failure("cold_start: must be true or false");
        update.cold_start = cold->get<bool>();
    }
    if (update.cold_start && update.warmup_trace)
        return failure("cold_start: cannot be combined with warmup_trace");
    return {};
}

Result<ConfigUpdate> read_update(const json& root) {
    if (!root.is_object())
        return failure(
            "the body must be an object with instance_id, expected_revision, request_id and config");
    constexpr std::array<std::string_view, 6> keys{"instance_id", "expected_revision", "request_id",
                                                   "config",      "warmup_trace",      "cold_start"};
    for (const auto& item : root.items()) {
        if (std::find(keys.begin(), keys.end(), item.key()) == keys.end())
            return failure(printable(item.key(), name_bytes_shown) +
                           ": unknown key; settings go under config");
    }
    const auto instance = text_at(root, {"instance_id"});
    if (!instance) return failure("instance_id: must be the string from GET /engine/planner/config");
    const auto revision = count_at(root, {"expected_revision"});
    if (!revision) return failure("expected_revision: must be the revision from GET /engine/planner/config");
    const std::string id = text_at(root, {"request_id"}).value_or("");
    if (!is_request_id(id))
        return failure(
            "request_id: must be 1 to 128 letters, digits, '_', '.' or '-', starting with a letter or digit");
    auto config = read_config(at_path(root, {"config"}));
    if (!config) return tl::unexpected{config.error()};
    ConfigUpdate update{*instance, *revision, id, std::move(*config), std::nullopt, false};
    if (const auto read = read_warm_up(root, update); !read) return tl::unexpected{read.error()};
    return update;
}

}  // namespace

std::span<const UpdatableField> updatable_fields() { return fields; }

tl::expected<ConfigUpdate, ConfigUpdateError> parse_config_update(std::string_view body) {
    const json root = json_of(body);
    if (root.is_discarded()) return tl::unexpected{ConfigUpdateError{"the body is not valid JSON", true}};
    auto update = read_update(root);
    if (!update) return tl::unexpected{ConfigUpdateError{update.error().message, false}};
    return std::move(*update);
}

}  // namespace dynaplan::wire
