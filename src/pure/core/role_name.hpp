// How text for people names a role. An aggregated model has only one, so its texts say "replicas" and never
// "decode". The modes prefill and decode scale half of a model, so they name their role.
// Keys, labels and the names of settings use to_string(Role).
#pragma once

#include <string>
#include <string_view>

#include "core/role.hpp"

namespace dynaplan {

struct RoleName {
    Mode mode{};
    Role role{};

    // The role between two texts, or nothing where it goes without saying.
    [[nodiscard]] std::string between(std::string_view before, std::string_view after) const {
        return mode == Mode::agg ? "" : std::string{before}.append(to_string(role)).append(after);
    }
    // "decode: ", to begin a line.
    [[nodiscard]] std::string prefix() const { return between("", ": "); }
    // "decode replica", or "replica".
    [[nodiscard]] std::string with(std::string_view noun) const { return between("", " ").append(noun); }
    // "decode", or the noun.
    [[nodiscard]] std::string or_else(std::string_view noun) const {
        return std::string{mode == Mode::agg ? noun : to_string(role)};
    }
    // What stands beside a count.
    [[nodiscard]] std::string replicas() const { return or_else("replicas"); }
};

// For a reader that sees the roles, but not the mode.
constexpr Mode apparent_mode(bool with_prefill) { return with_prefill ? Mode::disagg : Mode::agg; }

}  // namespace dynaplan
