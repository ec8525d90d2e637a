#include "app/config/config_words.hpp"

#include <array>
#include <utility>

namespace dynaplan::app {
namespace {

// Common in text pasted from web pages. YAML and JSON do not treat them as white space.
constexpr std::array<std::pair<std::string_view, std::string_view>, 7> unicode_spaces{{
    {"\u00a0", "no-break space U+00A0"},
    {"\u2002", "en space U+2002"},
    {"\u2003", "em space U+2003"},
    {"\u2009", "thin space U+2009"},
    {"\u200b", "zero-width space U+200B"},
    {"\u202f", "narrow no-break space U+202F"},
    {"\u3000", "ideographic space U+3000"},
}};

}  // namespace

std::string_view find_unicode_space(std::string_view text) {
    for (const auto& [bytes, name] : unicode_spaces) {
        if (text.find(bytes) != std::string_view::npos) return name;
    }
    return {};
}

std::string name_unicode_spaces(std::string text) {
    for (const auto& [bytes, name] : unicode_spaces) {
        for (auto at = text.find(bytes); at != std::string::npos; at = text.find(bytes, at))
            text.replace(at, bytes.size(), std::string{"<"}.append(name).append(">"));
    }
    return text;
}

std::string printable(std::string_view text, std::size_t most) {
    std::string out{text.substr(0, most)};
    for (char& c : out) {
        const auto byte = static_cast<unsigned char>(c);
        if (byte < 0x20 || byte == 0x7f) c = '?';
    }
    if (text.size() > most) out += "...";
    return name_unicode_spaces(std::move(out));
}

}  // namespace dynaplan::app
