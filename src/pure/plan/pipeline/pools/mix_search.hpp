// The cheapest counts of several pools that give a capacity. Capacity is in replicas of the reference pool.
//
// A router raises the load of all engines together, and the first one at its limit stops the others. So a mix
// has the capacity `lowest level in use` times `sum of the paces`, and a slow pool can make fast replicas
// dearer.
#pragma once

#include <array>
#include <cstdint>
#include <span>
#include <vector>

namespace dynaplan::plan::pipeline {

inline constexpr double replica_rounding = 0.02;  // of a replica; errors of the speeds must not add one

enum Resource : std::uint8_t { gpu_resource, watt_resource, replica_resource, resource_count };
using Amounts = std::array<double, resource_count>;
using Counts = std::vector<std::int64_t>;  // one for each offer

struct Offer {
    double price = 0.0;       // of a replica
    double kept_price = 0.0;  // of the first `kept` ones; lower, since a move has to pay for its overlap
    std::int64_t kept = 0;
    std::int64_t least = 0;
    std::int64_t most = 0;
    double pace = 1.0;     // the requests that the router sends to a replica
    double level = 1.0;    // how far that can be raised; a replica alone has the capacity level * pace
    double at_risk = 0.0;  // the share of its replicas that one loss takes
    Amounts takes{};       // of each resource, for one replica
};
using Offers = std::span<const Offer>;

struct Wanted {
    double capacity = 0.0;
    // Enough if the reference pool does not set the level, since `capacity` is rounded up to its replicas.
    double unrounded = 0.0;
    Amounts least{};
    double after_loss = 0.0;  // the capacity that any one loss must leave
};

struct Mixture {
    Counts counts;
    double missing = 0.0;  // capacity
    double price = 0.0;
};

[[nodiscard]] double capacity_of(Offers, const Counts&);
[[nodiscard]] Amounts amounts_of(Offers, const Counts&);
// How many replicas of an offer fit.
[[nodiscard]] std::int64_t fitting(const Offer&, const Amounts& room);
// If nothing suffices, the mixture that comes closest.
[[nodiscard]] Mixture cheapest_mixture(Offers, const Wanted&, const Amounts& room);

}  // namespace dynaplan::plan::pipeline
