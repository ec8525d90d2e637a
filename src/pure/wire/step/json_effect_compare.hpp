// Compares an effect in a journal with the effect that this program produces.
#pragma once

#include <string_view>

namespace dynaplan::wire {

// True if `replayed` has every field of `recorded` with the same value. It may have more fields at any depth.
// The text of a `message` is not compared.
[[nodiscard]] bool effect_matches(std::string_view recorded, std::string_view replayed);

}  // namespace dynaplan::wire
