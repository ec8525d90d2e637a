#include "core/printable.hpp"

#include <algorithm>
#include <array>
#include <cstdint>
#include <utility>

namespace dynaplan {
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

struct Character {
    std::size_t bytes = 1;
    std::uint32_t code = 0;  // also 0 for a byte that begins no character
};

Character first_character(std::string_view text) {
    // The first byte gives the length. A code below `least` must be written with fewer bytes.
    struct Form {
        std::uint32_t mask, lead, least;
    };
    constexpr std::array<Form, 4> forms{
        {{0x80, 0, 0}, {0xe0, 0xc0, 0x80}, {0xf0, 0xe0, 0x800}, {0xf8, 0xf0, 0x10000}}};
    constexpr Form tail{0xc0, 0x80, 0};
    constexpr std::uint32_t tail_bits = 6;
    const auto byte = [text](std::size_t i) -> std::uint32_t { return static_cast<unsigned char>(text[i]); };
    for (std::size_t bytes = 1; bytes <= std::min(forms.size(), text.size()); ++bytes) {
        const Form& form = forms.at(bytes - 1);
        if ((byte(0) & form.mask) != form.lead) continue;
        std::uint32_t code = byte(0) & ~form.mask;
        for (std::size_t i = 1; i < bytes; ++i) {
            if ((byte(i) & tail.mask) != tail.lead) return {};
            code = code << tail_bits | (byte(i) & ~tail.mask);
        }
        return code < form.least ? Character{} : Character{bytes, code};
    }
    return {};
}

bool is_shown(std::uint32_t code) {
    constexpr std::array<std::pair<std::uint32_t, std::uint32_t>, 8> hidden{{
        {0, 0x1f},             // controls
        {0x7f, 0x9f},          // more controls, on which some terminals act
        {0x200c, 0x200f},      // joiners and marks of direction
        {0x2028, 0x202e},      // line breaks, and overrides of direction
        {0x2066, 0x2069},      // isolates of direction
        {0xd800, 0xdfff},      // surrogates, which UTF-8 forbids
        {0xfeff, 0xfeff},      // the byte order mark
        {0x110000, 0x1fffff},  // beyond Unicode
    }};
    return std::ranges::none_of(
        hidden, [code](const auto& range) { return code >= range.first && code <= range.second; });
}

}  // namespace

std::string printable(std::string_view text, std::size_t most) {
    std::string out;
    for (std::size_t at = 0; at < text.size();) {
        const Character next = first_character(text.substr(at));
        const std::size_t before = out.size();
        const std::string_view bytes = text.substr(at, next.bytes);
        const std::string_view space = next.bytes > 1 ? find_unicode_space(bytes) : "";
        if (space.empty()) {
            out += is_shown(next.code) ? bytes : "?";
        } else {
            out.append("<").append(space).append(">");
        }
        if (out.size() > most) return out.substr(0, before) + "...";
        at += next.bytes;
    }
    return out;
}

std::string printable_prose(std::string text, std::size_t most) {
    std::ranges::replace_if(
        text, [](char c) { return c == '\n' || c == '\r' || c == '\t'; }, ' ');
    return printable(text, most);
}

std::string_view find_unicode_space(std::string_view text) {
    for (const auto& [bytes, name] : unicode_spaces) {
        if (text.find(bytes) != std::string_view::npos) return name;
    }
    return {};
}

}  // namespace dynaplan
