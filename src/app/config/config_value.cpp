#include "app/config/config_value.hpp"

#include <cmath>
#include <optional>

#include "app/config/config_words.hpp"
#include "core/duration.hpp"

namespace dynaplan::app {
namespace {

FieldValue without_digit_separators(const FieldValue& value) {
    const auto* text = std::get_if<std::string>(&value);
    if (text == nullptr) return value;
    const auto is_digit = [text](std::size_t i) {
        return i < text->size() && (*text)[i] >= '0' && (*text)[i] <= '9';
    };
    std::string digits;
    for (std::size_t i = 0; i < text->size(); ++i) {
        const bool separator = (*text)[i] == '_' && i > 0 && is_digit(i - 1) && is_digit(i + 1);
        if (!separator) digits += (*text)[i];
    }
    return digits;
}

std::optional<double> positive_number(const FieldValue& value) {
    const FieldInfo positive{.type = FieldType::number, .minimum = 0.0, .above_minimum = true};
    const auto number = coerce(positive, value);
    if (!number) return std::nullopt;
    return std::get<double>(*number);
}

}  // namespace

Result<FieldValue> parse_setting(const FieldInfo& field, const FieldValue& value) {
    const bool numeric = field.type == FieldType::integer || field.type == FieldType::number;
    auto parsed = in_field_unit(field, numeric ? without_digit_separators(value) : value);
    if (parsed) parsed = coerce(field, *parsed);
    if (parsed) return parsed;
    const std::string hint = unit_warning(field, value);
    return failure(parsed.error().message + (hint.empty() ? "" : "; " + hint));
}

Result<FieldValue> parse_single(const FieldInfo& field, const Node& node) {
    if (node.kind != Node::Kind::scalar) return failure("must be a single value");
    return parse_setting(field, node.scalar);
}

std::string unit_warning(const FieldInfo& field, const FieldValue& value, bool from_flag) {
    const auto number = positive_number(value);
    if (!number) return {};
    if (field.unit == "percent" && *number < 1.0) {
        const double percent = std::round(*number * 1e8) / 1e6;  // 0.07 * 100 is not exactly 7
        return "the unit is percent, so " + text_of(*number) + " means " + text_of(*number) +
               "%; did you mean " + text_of(percent) + "?";
    }
    const double plausible_ms = field.name == "itl" && !from_flag ? 1.0 : 10.0;
    if ((field.name == "ttft" || field.name == "itl") && *number < plausible_ms)
        return "the unit is milliseconds; this looks like seconds";
    const double plausible_s = field.name.ends_with("_interval") ? 999.0 : 3600.0;
    if (field.unit == "s" && *number > plausible_s && std::fmod(*number, 1000.0) == 0.0)
        return "the unit is seconds; this looks like milliseconds";
    return {};
}

}  // namespace dynaplan::app
