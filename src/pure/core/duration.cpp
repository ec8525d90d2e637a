#include "core/duration.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <string>

#include "core/text.hpp"

namespace dynaplan {

namespace {

struct TimeUnit {
    std::string_view symbol;
    std::string_view name;
    double nanoseconds;
};
constexpr auto time_units = std::to_array<TimeUnit>({
    {"ms", "milliseconds", 1e6},
    {"s", "seconds", 1e9},
    {"m", "minutes", 60e9},
    {"h", "hours", 3600e9},
    {"d", "days", 86'400e9},
    {"w", "weeks", 604'800e9},
    {"y", "years", 31'536'000e9},
});
constexpr std::string_view number_characters = "0123456789.";

const TimeUnit* find_time_unit(std::string_view symbol) {
    const auto* const found = std::ranges::find(time_units, symbol, &TimeUnit::symbol);
    return found == time_units.end() ? nullptr : found;
}

// In a Kubernetes quantity, 500m is a half. No latency target is that many minutes.
bool looks_like_quantity(const FieldInfo& field, std::string_view text) {
    constexpr double implausible_minutes = 5.0;
    return field.unit == "ms" && text.ends_with('m') && duration_in("m", text) >= implausible_minutes;
}

}  // namespace

std::optional<double> duration_in(std::string_view unit, std::string_view text) {
    const TimeUnit* wanted = find_time_unit(unit);
    text = trim_blanks(text);
    if (wanted == nullptr || text.empty()) return std::nullopt;
    const auto take_until = [&text](std::size_t end) {
        const std::string_view taken = text.substr(0, end);
        text.remove_prefix(taken.size());
        return trim_blanks(taken);
    };
    double nanoseconds = 0.0;  // whole ones, so that 1.1s is exactly 1100ms
    while (!text.empty()) {
        const auto number = parse_exact<double>(take_until(text.find_first_not_of(number_characters)));
        const TimeUnit* own = find_time_unit(take_until(text.find_first_of(number_characters)));
        if (!number || own == nullptr) return std::nullopt;
        nanoseconds += std::round(*number * own->nanoseconds);
    }
    return std::isfinite(nanoseconds) ? std::optional{nanoseconds / wanted->nanoseconds} : std::nullopt;
}

bool is_duration_field(const FieldInfo& field) { return find_time_unit(field.unit) != nullptr; }

Result<FieldValue> in_field_unit(const FieldInfo& field, const FieldValue& value) {
    const auto* written = std::get_if<std::string>(&value);
    const TimeUnit* unit = find_time_unit(field.unit);
    if (written == nullptr || unit == nullptr) return value;
    const std::string_view text = trim_blanks(*written);
    if (text.find_first_of(number_characters) != 0 || parse_exact<double>(text)) return value;
    // The message of coerce() quotes the text, which lets the loader point out a no-break space.
    if (std::ranges::any_of(text, [](char c) { return static_cast<unsigned char>(c) > '~'; })) return value;
    const std::string name{unit->name};
    const std::optional<double> number = duration_in(field.unit, text);
    if (!number)
        return failure("must be a number of " + name +
                       ", or have the unit ms, s, m, h or d, as in 500ms or 1.5s");
    if (looks_like_quantity(field, text))
        return failure("the unit m means minutes; write ms for milliseconds, or s for seconds");
    Result<FieldValue> converted = coerce(field, *number);
    if (!converted) return failure(converted.error().message + " (in " + name + ")");
    return converted;
}

}  // namespace dynaplan
