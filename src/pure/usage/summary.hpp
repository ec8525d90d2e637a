// The sums of a period, and what they save against a fixed fleet.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "usage/usage.hpp"

namespace dynaplan::usage {

inline constexpr std::string_view baseline_text =
    "The saving is against the smallest fixed fleet that would have carried the same share of the load, in "
    "the hours with data.";

struct Comparison {
    double used = 0.0;
    double fixed = 0.0;
};

struct Summary {
    Totals totals{};
    double priced_tokens = 0.0;
    PerRole<std::optional<std::int64_t>> fixed_replicas{};  // empty in a sum of deployments
    // Empty while the need is unknown. A sum has only the deployments that have them.
    std::optional<Comparison> gpu_hours{};
    std::optional<Comparison> cost{};

    void add(const Summary&);
};

[[nodiscard]] Summary summarize(const Hours&);

}  // namespace dynaplan::usage
