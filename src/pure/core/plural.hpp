// A count and its noun, for messages.
#pragma once

#include <concepts>
#include <string>
#include <string_view>

namespace dynaplan {

// "1 window", "2 windows", "0 passes". Handles only nouns whose plural adds "s", or "es" after a final "s".
template <std::integral Count>
[[nodiscard]] std::string pluralized(Count count, std::string_view noun) {
    std::string text = std::to_string(count);
    text.append(" ").append(noun);
    if (count != 1) text += noun.ends_with('s') ? "es" : "s";
    return text;
}

}  // namespace dynaplan
