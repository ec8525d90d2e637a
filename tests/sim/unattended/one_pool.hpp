// The same deployment with one pool for each role and without pools, under a budget that is too small at
// times.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "run.hpp"

namespace dynaplan::unattended {

struct OnePoolCase {
    explicit OnePoolCase(std::uint64_t seed);

    // Engines can then learn unequal batch limits. A pool prices them all by the lowest, and a role each by
    // its own.
    [[nodiscard]] bool limits_batches() const;
    [[nodiscard]] Deployment pooled() const;

    Deployment plain;
    std::vector<Disturbance> troubles;
};

// When two runs first have different counts.
std::optional<double> parting_s(const Run&, const Run&);

}  // namespace dynaplan::unattended
