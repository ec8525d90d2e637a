// Edit distance between two names, for "did you mean" suggestions.
#pragma once

#include <cstddef>
#include <string_view>

namespace dynaplan {

// Optimal string alignment distance: inserting, deleting or replacing a byte, or swapping two adjacent bytes,
// costs 1. Takes O(a.size() * b.size()) time, so callers limit the length of untrusted input.
[[nodiscard]] std::size_t edit_distance(std::string_view a, std::string_view b);

}  // namespace dynaplan
