// Operations on ASCII text that do not depend on the locale.
#pragma once

#include <charconv>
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
