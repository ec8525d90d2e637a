#include "wire/base/json_nearest.hpp"

#include <cstddef>

#include "core/edit_distance.hpp"
#include "core/printable.hpp"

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

std::string in_quotes(std::string_view text) { return "'" + printable(text, looked_at_max) + "'"; }

std::string unknown_name(std::string_view what, std::string_view wrong,
                         std::span<const std::string_view> names) {
    return "unknown " + std::string{what} + ' ' + in_quotes(wrong) + ", did you mean '" +
           std::string{nearest_name(wrong, names)} + "'?";
}

}  // namespace dynaplan::wire
