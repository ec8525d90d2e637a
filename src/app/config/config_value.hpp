// Parses a scalar setting and detects common mistakes with units.
#pragma once

#include <string>

#include "app/config/config_node.hpp"
#include "core/fields/config_field.hpp"

namespace dynaplan::app {

// Like coerce(), but numeric fields accept digit separators (400_000) and errors carry hints. This is
// separate because the results of coerce() are journaled and must replay unchanged.
Result<FieldValue> parse_setting(const FieldInfo&, const FieldValue&);
// Also refuses a list or a map.
Result<FieldValue> parse_single(const FieldInfo&, const Node&);

// A warning if the value looks like it has the wrong unit, otherwise empty.
// Dynamo's legacy flags once took seconds, so `from_flag` also suspects an ITL of a few milliseconds.
std::string unit_warning(const FieldInfo&, const FieldValue&, bool from_flag = false);

// `Json` is a type of nlohmann's, whose header only source files include.
template <class Json>
Json json_value(const FieldValue& value) {
    if (const auto* b = std::get_if<bool>(&value)) return *b;
    if (const auto* i = std::get_if<std::int64_t>(&value)) return *i;
    if (const auto* d = std::get_if<double>(&value)) return *d;
    if (const auto* text = std::get_if<std::string>(&value)) return *text;
    return nullptr;
}

}  // namespace dynaplan::app
