// Operations on ASCII text that do not depend on the locale.
#pragma once

#include <charconv>
#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>

namespace dynaplan {

// Empty unless the whole text is a number that fits T. `format` is that of std::from_chars, such as a base.
template <class T>
[[nodiscard]] std::optional<T> parse_exact(std::string_view text, auto... format) {
    T value{};
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value, format...);
    return error == std::errc{} && end == text.data() + text.size() ? std::optional{value} : std::nullopt;
}

// `names` are in the order of the enum. A value that has none, as from corrupt state, gives "?".
template <class Enum>
[[nodiscard]] constexpr std::string_view enum_name(Enum value,
                                                   std::initializer_list<std::string_view> names) {
    const auto index = static_cast<std::size_t>(value);
    return index < names.size() ? names.begin()[index] : "?";
}

[[nodiscard]] inline std::string ascii_lower(std::string_view text) {
    std::string out{text};
    for (char& c : out) c = c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
    return out;
}

[[nodiscard]] inline std::string_view trim_blanks(std::string_view text,
                                                  std::string_view blanks = " \t\r\n") {
    const std::size_t first = text.find_first_not_of(blanks);
    if (first == std::string_view::npos) return {};
    return text.substr(first, text.find_last_not_of(blanks) - first + 1);
}

}  // namespace dynaplan
