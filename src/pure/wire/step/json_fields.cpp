#include "wire/step/json_fields.hpp"

namespace dynaplan::wire {

std::string_view kind_of(simdjson::dom::element e) {
    using simdjson::dom::element_type;
    switch (e.type()) {
        case element_type::ARRAY: return "an array";
        case element_type::OBJECT: return "an object";
        case element_type::INT64: return "an integer";
        case element_type::UINT64: return "an integer of 2^63 or more";
        case element_type::DOUBLE: return "a number with a fraction or exponent";
        case element_type::STRING: return "a string";
        case element_type::BOOL: return "true or false";
        case element_type::NULL_VALUE: return "null";
    }
    return "?";
}

// Writers keep the order of the table, so the search starts after the last key that was found.
std::optional<FieldReader::Element> FieldReader::take(std::string_view name, FieldRule rule) {
    if (strict()) names_.at(named_++) = name;
    for (std::size_t left = object_.size(); left > 0; --left) {
        if (next_ == object_.end()) next_ = object_.begin();
        const auto member = next_++;
        if (member.key() != name) continue;
        ++found_;
        if (rule == FieldRule::required && member.value().is_null()) fail(name, "must not be null");
        return member.value();
    }
    if (rule == FieldRule::required) fail(name, "is missing");
    return std::nullopt;
}

std::string FieldReader::finish() {
    if (!strict() || found_ == object_.size()) return std::move(error_);
    const auto names = std::span{names_}.first(named_);
    std::vector<std::string_view> seen;
    for (const auto member : object_) {
        if (std::ranges::count(names, member.key) == 0)
            return place() + ": " + unknown_name("key", member.key, names);
        if (std::ranges::count(seen, member.key) > 0)
            return place() + ": duplicate key " + in_quotes(member.key);
        seen.push_back(member.key);
    }
    return std::move(error_);
}

std::string FieldReader::place() const {
    return std::string{outer_}.append(outer_.empty() ? "" : ".").append(place_);
}

void FieldReader::fail(std::string_view name, std::string_view what) {
    if (strict() && ok()) error_ = place().append(".").append(name).append(": ").append(what);
}

void FieldReader::require(std::initializer_list<std::string_view> names) {
    for (const std::string_view name : names) {
        if (peek(name).error() != simdjson::SUCCESS) fail(name, "is missing");
        if (peek(name).is_null()) fail(name, "must not be null");
    }
}

bool FieldReader::wrong_type(const Field& f, std::string_view expected) {
    fail(f.name, std::string{"expected "}.append(expected).append(", got ").append(kind_of(f.value)));
    return false;
}

std::optional<std::size_t> FieldReader::choice(const Field& f, std::span<const std::string_view> names) {
    std::string_view text;
    if (!read(f, text)) return std::nullopt;
    const auto found = std::ranges::find(names, text);
    if (found != names.end()) return static_cast<std::size_t>(found - names.begin());
    fail(f.name, unknown_name(f.name, text, names));
    return std::nullopt;
}

bool FieldReader::read(const Field& f, std::string& out) {
    std::string_view text;
    if (!read(f, text)) return false;
    out = text;
    return true;
}

bool FieldReader::read(const Field& f, TimePoint& out) {
    double seconds = 0.0;
    if (!read({f.name, f.value, FieldRule::any_sign}, seconds)) return false;
    out = at_seconds(seconds);
    return true;
}

bool FieldReader::read(const Field& f, Role& out) {
    static constexpr std::array<std::string_view, 3> names{"prefill", "decode", "agg"};
    const auto index = choice(f, names);
    out = index == 0 ? Role::prefill : Role::decode;
    return index.has_value();
}

bool FieldReader::read(const Field& f, Reason& out) {
    std::string_view text;
    const auto reason = read(f, text) ? reason_from(text) : std::nullopt;
    out = reason.value_or(out);
    return reason.has_value();
}

bool FieldReader::read(const Field& f, PoolCounts& out) {
    simdjson::dom::object counts;
    if (!read(f, counts)) return false;
    out.clear();
    if (counts.size() > PoolConfig::max_pools) fail(f.name, "must have at most 256 pools");
    for (const auto [name, value] : counts) {
        Replicas count;
        if (!ok() || !read({f.name, value, f.rule}, count)) return false;
        if (count_of(out, name)) fail(f.name, "names " + in_quotes(name) + " twice");
        out.push_back({std::string{name}, count});
    }
    return ok();
}

bool FieldReader::read(const Field& f, std::vector<double>& out) {
    simdjson::dom::array items;
    if (!get(f, items, "an array")) return false;
    out.clear();
    for (const Element item : items) {
        if (item.get(out.emplace_back()) != simdjson::SUCCESS || out.back() < 0.0)
            fail(f.name, "expected finite, non-negative numbers");
    }
    return ok();
}

}  // namespace dynaplan::wire
