// Reads members and items of parsed JSON whose shape is unknown. Internal to .cpp files.
#pragma once

#include <simdjson.h>

#include <optional>
#include <string_view>
#include <utility>
#include <vector>

namespace dynaplan::wire {

using MaybeElement = std::optional<simdjson::dom::element>;

inline MaybeElement member_at(MaybeElement parent, std::string_view key) {
    simdjson::dom::element found;
    if (!parent || parent->at_key(key).get(found) != simdjson::SUCCESS) return std::nullopt;
    return found;
}

inline std::string_view string_at(MaybeElement parent, std::string_view key) {
    std::string_view text;
    const auto child = member_at(parent, key);
    return child && child->get(text) == simdjson::SUCCESS ? text : std::string_view{};
}

inline std::vector<simdjson::dom::element> array_items(MaybeElement element) {
    std::vector<simdjson::dom::element> items;
    simdjson::dom::array array;
    if (!element || element->get(array) != simdjson::SUCCESS) return items;
    for (const simdjson::dom::element item : array) items.push_back(item);
    return items;
}

// Of an object, or of a list of {"key": ..., "value": ...}, which is how OpenTelemetry writes attributes.
inline std::vector<std::pair<std::string_view, simdjson::dom::element>> members_of(
    simdjson::dom::element element) {
    std::vector<std::pair<std::string_view, simdjson::dom::element>> members;
    if (simdjson::dom::object object; element.get(object) == simdjson::SUCCESS) {
        for (const simdjson::dom::key_value_pair member : object)
            members.emplace_back(member.key, member.value);
    } else if (simdjson::dom::array array; element.get(array) == simdjson::SUCCESS) {
        for (const simdjson::dom::element item : array) {
            const MaybeElement value = member_at(item, "value");
            if (!value || string_at(item, "key").empty()) return {};
            members.emplace_back(string_at(item, "key"), *value);
        }
    }
    return members;
}

}  // namespace dynaplan::wire
