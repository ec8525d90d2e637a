// The allocator: divides a budget of GPUs or watts among the roles of a deployment, or of several.
//
// A tier is served only after the tiers before it. In a tier that does not fit, each claim gets a share of
// its need in proportion to the square of its weight. So equal claims are equally short whatever their
// size, and twice the weight all but goes first.
#pragma once

#include <array>
#include <cmath>
#include <cstdint>
#include <span>
#include <vector>

#include "core/role.hpp"

namespace dynaplan::plan {

enum Tier : std::uint8_t {
    minimum_tier,   // and what cannot be given up now
    present_tier,   // the present load, and schedules
    forecast_tier,  // with its margin
    reserve_tier,   // floors, trials, probes, moves, and replicas that wait out a window
    tier_count,
};

struct Claim {
    std::array<double, tier_count> up_to{};  // each tier with those before it
    double replica = 1.0;                    // what one takes
    double held = 0.0;                       // is ordered now
    double weight = 1.0;                     // the cost of the requests that one unit serves
    bool by_weight = false;                  // its share follows its weight alone, however much it needs
    double lasting = HUGE_VAL;  // this much of the present tier comes before the rest of any claim's

    [[nodiscard]] double all() const { return up_to[reserve_tier]; }
};

// What each claim gets. The sum never exceeds the budget.
[[nodiscard]] std::vector<double> allocate(double budget, std::span<const Claim>);

// The same for claims that already have `granted`, which the budget does not include.
[[nodiscard]] std::vector<double> allocate(double budget, std::span<const Claim>,
                                           std::vector<double> granted);

// The same for one deployment. A role keeps `unyielding` before any load counts, if that fits. If not even
// the minimums fit, each role stays as it is, and the sum may exceed the budget.
[[nodiscard]] PerRole<double> allocate_to_roles(double budget, PerRole<Claim>, PerRole<double> unyielding);

}  // namespace dynaplan::plan
