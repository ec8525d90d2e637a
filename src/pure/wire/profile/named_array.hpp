// Arrays under names, as NPZ files and the JSON form of profiles hold them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace dynaplan::wire {

struct NamedArray {
    std::string name;
    std::vector<std::size_t> shape;  // empty: a single value
    // The last index runs fastest. Texts are UTF-8.
    std::variant<std::vector<double>, std::vector<std::int64_t>, std::vector<std::string>> values;
    bool operator==(const NamedArray&) const = default;
};

// Null when there is none.
inline const NamedArray* find_array(std::span<const NamedArray> arrays, std::string_view name) {
    for (const NamedArray& array : arrays) {
        if (array.name == name) return &array;
    }
    return nullptr;
}

}  // namespace dynaplan::wire
