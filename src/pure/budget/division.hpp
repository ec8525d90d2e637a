// Divides budgets that overlap: a GPU counts for its type, its deployment, its namespace and the total.
//
// The allocator runs once for each budget, on what the budgets before it have let through. What a later one
// refuses is offered to the others in another round.
//
// The tiers apply across namespaces. Within a tier, namespaces share by their weights alone, so more
// deployments get one no more. A namespace's share is what it would get if there were no tiers. Its minimums
// and schedules have their tiers only within that share, and rank as reserve beyond it.
#pragma once

#include <array>
#include <cstdint>
#include <span>
#include <vector>

#include "core/units.hpp"
#include "plan/sizing/allocator.hpp"

namespace dynaplan::budget {

enum Level : std::uint8_t { type_level, deployment_level, namespace_level, total_level, level_count };

// What is left of each budget, and which ones each seat of the arbiter draws on.
struct Budgets {
    static constexpr std::size_t none = SIZE_MAX;
    struct Budget {
        Gpus left{};
        double weight = 1.0;  // of a namespace
    };
    std::vector<Budget> all;
    std::vector<std::array<std::size_t, level_count>> of_seat;

    // Negative if one of the seat's budgets is exceeded.
    [[nodiscard]] Gpus left(std::size_t seat) const;
    void take(std::size_t seat, Gpus);
    // For each seat, an equal part of what is left.
    [[nodiscard]] std::vector<Gpus> equal_parts() const;
};

struct Bid {
    std::size_t seat = 0;
    plan::Claim claim;
    double kept = 0.0;    // comes before all minimums
    double turn = 0.0;    // comes right after them
    bool advice = false;  // beyond `kept`, it gets only what no other bid wants
    // The parts of the claim's tiers that requests need.
    double present_load = 0.0;
    double forecast_load = 0.0;
};

// What each bid gets. Only what bids keep can exceed a budget.
[[nodiscard]] std::vector<double> divide_budgets(Budgets, std::span<const Bid>);

}  // namespace dynaplan::budget
