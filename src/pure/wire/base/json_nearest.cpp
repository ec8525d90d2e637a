#include "wire/base/json_nearest.hpp"

#include <cstddef>

#include "core/edit_distance.hpp"

namespace dynaplan::wire {

namespace {

constexpr std::size_t looked_at_max = 64;

}  // namespace

std::string_view nearest_name(std::string_view wrong, std::span<const std::string_view> names) {
    wrong = wrong.substr(0, looked_at_max);
    std::string_view best;
    std::size_t best_distance = looked_at_max + 1;
    for (const std::string_view name : names) {
        const std::size_t d = edit_distance(name, wrong);
        if (d < best_distance) {
            best_distance = d;
            best = name;
        }
    }
    return best;
}

std::string in_quotes(std::string_view text) {
    std::string out = "'";
    for (const char c : text.substr(0, looked_at_max)) {
        const auto byte = static_cast<unsigned char>(c);
        out += byte < 0x20 || byte == 0x7f ? '?' : c;
    }
    out += text.size() > looked_at_max ? "...'" : "'";
    return out;
}

std::string printable_ascii(std::string_view text) {
    std::string out;
    for (const char c : text) out += c >= ' ' && c <= '~' ? c : '?';
    return out;
}

std::string unknown_name(std::string_view what, std::string_view wrong,
                         std::span<const std::string_view> names) {
    return "unknown " + std::string{what} + ' ' + in_quotes(wrong) + ", did you mean '" +
           std::string{nearest_name(wrong, names)} + "'?";
}

}  // namespace dynaplan::wire
