// Reads and writes the JSON objects of the step protocol from one table of fields per type. A table is an
// overload of json_fields that calls `field(name, member, rule)` for each key, in the order of writing.
// Internal to .cpp files, since it includes simdjson.
#pragma once

#include <algorithm>
#include <array>
#include <cmath>
#include <concepts>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <tuple>
#include <variant>
#include <vector>

#include <simdjson.h>

#include "core/effect.hpp"
#include "wire/base/json_nearest.hpp"
#include "wire/base/json_writer.hpp"
#include "wire/fpm/fpm_json.hpp"

namespace dynaplan::wire {

// Unless a rule says otherwise, a field is always written, may be absent or null, and must not be negative.
enum class FieldRule : std::uint8_t {
    plain,
    required,
    if_set,  // not written while it is empty, false or 0
    any_sign,
};

// The argument of a table: T for reading, const T for writing.
template <class Argument, class T>
concept Is = std::same_as<std::remove_const_t<Argument>, T>;

class FieldReader;
template <class Field>
inline constexpr bool reading = std::same_as<Field, FieldReader&>;

class FieldWriter : public JsonWriter {
public:
    explicit FieldWriter(std::string& out) : JsonWriter{out}, text_{out} {}

    template <class T>
    void operator()(std::string_view name, const T& member, FieldRule rule = FieldRule::plain) {
        if constexpr (requires { member.has_value(); }) {
            if (rule == FieldRule::if_set && !member.has_value()) return;
        } else if constexpr (requires { member.empty(); }) {
            if (rule == FieldRule::if_set && member.empty()) return;
        } else if constexpr (std::equality_comparable<T>) {
            if (rule == FieldRule::if_set && member == T{}) return;
        }
        key(name);
        write(member);
    }

    template <class T>
    void write(const T& v) {
        if constexpr (requires { v.has_value(); }) {
            if (v.has_value()) return write(*v);
            null();
        } else if constexpr (std::is_enum_v<T>) {
            value(to_string(v));
        } else if constexpr (std::same_as<T, TimePoint>) {
            value(seconds_of(v));
        } else if constexpr (requires { v.count(); }) {
            value(v.count());
        } else if constexpr (requires { this->value(v); }) {
            value(v);
        } else if constexpr (std::same_as<T, Fpm>) {
            raw("");
            append_fpm_json(text_, v);
        } else if constexpr (std::same_as<T, PoolCounts>) {
            begin_object();
            for (const PoolCount& pool : v) (*this)(pool.name, pool.replicas);
            end_object();
        } else if constexpr (requires { v.begin(); }) {
            begin_array();
            for (const auto& item : v) write_item(item);
            end_array();
        } else {
            begin_object();
            json_fields(*this, v);
            end_object();
        }
    }

private:
    void write_item(const auto& item) { write(item); }
    // The infinite bound of a histogram's last bucket is left out.
    void write_item(double item) {
        if (std::isfinite(item)) value(item);
    }

    std::string& text_;
};

std::string_view kind_of(simdjson::dom::element);

// A strict reader keeps the first problem, refuses unknown and repeated keys, and resets a member whose field
// is absent. A lenient one leaves a member alone unless its field is readable, and skips a nested object that
// lacks a required field.
class FieldReader {
public:
    using Element = simdjson::dom::element;

    // `place` names the object in messages, after the `outer` one. Without a place, the reader is lenient.
    explicit FieldReader(simdjson::dom::object object, std::string_view place = {},
                         std::string_view outer = {})
        : object_{object}, next_{object.begin()}, place_{place}, outer_{outer} {}

    // True if the field was read. A table must name each of its fields, also after a problem.
    template <class T>
    bool operator()(std::string_view name, T& member, FieldRule rule = FieldRule::plain) {
        const std::optional<Element> value = take(name, rule);
        if (value && !value->is_null() && ok() && read({name, *value, rule}, member)) return true;
        if (rule == FieldRule::required && ok()) error_ = name;  // only a lenient reader gets here
        if (strict()) member = T{};
        return false;
    }
    // Counts a key as known, and returns its value unread.
    std::optional<Element> take(std::string_view name, FieldRule rule = FieldRule::plain);
    [[nodiscard]] simdjson::simdjson_result<Element> peek(std::string_view name) const {
        return object_[name];
    }
    // Reports these fields as missing before any wrong value.
    void require(std::initializer_list<std::string_view> names);
    void fail(std::string_view name, std::string_view what);
    void omit_outer_place() { outer_ = {}; }

    // Call after the last field. Returns the problem, or an empty text.
    [[nodiscard]] std::string finish();

private:
    struct Field {
        std::string_view name;
        Element value;
        FieldRule rule;
    };

    [[nodiscard]] bool ok() const { return error_.empty(); }
    [[nodiscard]] bool strict() const { return !place_.empty(); }
    [[nodiscard]] std::string place() const;

    bool wrong_type(const Field&, std::string_view expected);
    bool get(const Field& f, auto& out, std::string_view expected) {
        return f.value.get(out) == simdjson::SUCCESS || wrong_type(f, expected);
    }
    bool sign_fits(const Field& f, bool negative) {
        if (negative && f.rule != FieldRule::any_sign) fail(f.name, "must not be negative");
        return ok();
    }

    bool read(const Field& f, bool& out) { return get(f, out, "true or false"); }
    bool read(const Field& f, double& out) {
        return get(f, out, "a finite number") && sign_fits(f, out < 0.0);
    }
    bool read(const Field& f, std::int64_t& out) {
        return get(f, out, "an integer below 2^63") && sign_fits(f, out < 0);
    }
    bool read(const Field& f, std::string_view& out) { return get(f, out, "a string"); }
    bool read(const Field& f, simdjson::dom::object& out) { return get(f, out, "an object"); }
    bool read(const Field&, std::string&);
    bool read(const Field&, TimePoint&);
    bool read(const Field&, Role&);
    bool read(const Field&, Reason&);
    bool read(const Field&, std::vector<double>&);
    bool read(const Field&, PoolCounts&);

    template <class T>
    bool read(const Field& f, std::optional<T>& out) {
        if (!read(f, out.emplace(T{}))) out.reset();
        return out.has_value();
    }

    template <class T>
    bool read(const Field& f, std::vector<T>& out) {
        simdjson::dom::array items;
        if (!get(f, items, "an array")) return false;
        out.clear();
        for (const Element item : items) {
            T value{};
            if (!item.is_object()) fail(f.name, "expected objects");
            if (ok() && read({f.name, item, f.rule}, value)) out.push_back(std::move(value));
        }
        return ok();
    }

    template <class T>
    bool read(const Field& f, T& out) {
        if constexpr (std::is_enum_v<T>) {
            constexpr std::tuple last{OutcomeKind::superseded,   Refusal::store,
                                      DecisionState::superseded, Series::osl,
                                      DemandBasis::bursts,       AttainmentSource::unknown,
                                      Symptom::traffic_count,    PoolReason::too_slow,
                                      SafetyLimit::growth,       ForecastKind::last_week,
                                      SpareState::full,          DispatcherFault::overstates};
            std::array<std::string_view, static_cast<std::size_t>(std::get<T>(last)) + 1> names;
            for (std::size_t i = 0; i < names.size(); ++i) names[i] = to_string(static_cast<T>(i));
            const auto index = choice(f, names);
            if (index) out = static_cast<T>(*index);
            return index.has_value();
        } else if constexpr (requires { out.count(); }) {
            auto count = out.count();
            if (!read(f, count)) return false;
            out = T{count};
            return true;
        } else {
            simdjson::dom::object members;
            if (!read(f, members)) return false;
            FieldReader inner{members, strict() ? f.name : "", place_};
            json_fields(inner, out);
            const std::string problem = inner.finish();
            if (strict()) error_ = problem;
            return problem.empty();
        }
    }
    std::optional<std::size_t> choice(const Field&, std::span<const std::string_view> names);

    simdjson::dom::object object_;
    simdjson::dom::object::iterator next_;
    std::string_view place_;
    std::string_view outer_;
    std::array<std::string_view, 24> names_;  // of the fields so far, if strict; `inventory` has the most
    std::size_t named_ = 0;
    std::size_t found_ = 0;
    std::string error_;
};

// One alternative of EventBody or EffectBody.
template <class Variant>
struct BodyForm {
    template <class Body>
    static constexpr BodyForm of(std::string_view name) {
        return {name, [](const Variant& body) { return std::holds_alternative<Body>(body); },
                [](FieldReader& field, Variant& body) {
                    // An alternative that is there already is reused, so that its texts keep their room.
                    Body* there = std::get_if<Body>(&body);
                    json_fields(field, there != nullptr ? *there : body.template emplace<Body>());
                }};
    }

    std::string_view name;
    bool (*holds)(const Variant&);
    void (*read)(FieldReader&, Variant&);
};

std::string_view form_name(const auto& forms, const auto& body) {
    return std::ranges::find_if(forms, [&body](const auto& form) { return form.holds(body); })->name;
}

void json_fields(auto& field, Is<EngineKey> auto& engine) {
    field("worker_id", engine.worker_id, FieldRule::required);
    if constexpr (reading<decltype(field)>) {
        if (engine.worker_id.empty()) field.fail("worker_id", "must not be empty");
    }
    field("dp_rank", engine.dp_rank);
}

}  // namespace dynaplan::wire
