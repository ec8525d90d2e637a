// The inputs of a simulation. Each is chosen from what flags, settings, measurements and defaults offer, and
// keeps its origin, so that the output can say what was assumed and how to change it.
#pragma once

#include <algorithm>
#include <cstdint>
#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <vector>

#include "core/field_value.hpp"

namespace dynaplan::app {

enum class InputOrigin : std::uint8_t { flag, setting, measured, assumed };

// The source of a hit rate that is derived from a trace.
inline constexpr std::string_view from_block_hashes = "block hashes";

template <class T>
struct Offer {
    std::optional<T> value{};  // empty: this source does not tell
    InputOrigin origin = InputOrigin::assumed;
    std::string from{};  // the place of a setting, or the source of a measurement
};

struct Input {
    std::string name;  // begins with the role and a dot if each role has its own
    FieldValue value;
    InputOrigin origin{};
    std::string from;
    std::string change;  // the flags that set it
};

// The command line outranks everything and an assumption nothing. Of the other offers, the first one wins.
// One offer must have a value. A value that is no FieldValue is shown by its `name`.
template <class T>
T choose_input(std::vector<Input>& inputs, const std::string& name, const std::string& change,
               std::initializer_list<Offer<T>> offers) {
    const Offer<T>& best = *std::ranges::min_element(offers, {}, [](const Offer<T>& offer) {
        if (!offer.value) return 3;
        if (offer.origin == InputOrigin::assumed) return 2;
        return offer.origin == InputOrigin::flag ? 0 : 1;
    });
    T value = best.value.value_or(T{});
    if constexpr (std::is_constructible_v<FieldValue, T>) {
        inputs.push_back({name, value, best.origin, best.from, change});
    } else {
        inputs.push_back({name, value.name, best.origin, best.from, change});
    }
    return value;
}

}  // namespace dynaplan::app
