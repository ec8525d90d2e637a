// Pools: sets of like replicas that one workload runs, each with its own price, speed and availability.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/role.hpp"
#include "core/units.hpp"

namespace dynaplan {

struct PoolConfig {
    static constexpr std::size_t max_pools = 256;
    static constexpr std::size_t max_name_bytes = 63;

    std::string name;
    Role role = Role::decode;
    std::optional<double> price{};  // of one replica for an hour; without prices, earlier pools are preferred
    std::int64_t min_replicas = 0;
    std::optional<std::int64_t> max_replicas{};
    std::optional<std::int64_t> gpus{};  // per replica; empty: as the inventory or the engines say
    bool operator==(const PoolConfig&) const = default;
};

// The fewest GPUs that give a role its minimum, and each of its pools its own. `usual` is for pools without
// `gpus`.
[[nodiscard]] double minimum_gpus_of(std::vector<PoolConfig>, Role, Replicas minimum, Gpus usual);

struct PoolCount {
    std::string name;
    Replicas replicas{};
    bool operator==(const PoolCount&) const = default;
    template <class Archive>
    void archive(Archive& a) {
        a(name, replicas);
    }
};
// In the order of the configuration. Empty for a deployment without pools.
using PoolCounts = std::vector<PoolCount>;
[[nodiscard]] std::optional<Replicas> count_of(const PoolCounts&, std::string_view name);

// Why a pool has its count.
enum class PoolReason : std::uint8_t {
    cheapest,     // it is part of the cheapest mix, or preferred by the order of the list
    not_needed,   // cheaper or preferred pools carry the load
    fallback,     // it stands in for replicas of another pool that have not come
    unavailable,  // its replicas do not come, and the planner keeps asking
    leaving,      // its replicas stay until their replacements are ready
    bridge,       // it starts quickly, and covers a jump until cheaper replicas are ready
    loss_cover,   // it covers the loss of another pool
    loss_limit,   // it loses replicas, and the error budget allows no more load in it
    probe,        // one replica runs so that its speed and start-up time are measured
    minimum,
    maximum,
    budget,    // a GPU or power budget, or the role's maximum, allows no more
    too_slow,  // even an idle replica misses a latency target
};
std::string_view to_string(PoolReason);

// What the mix stage found for one pool at one tick.
struct PoolResult {
    std::string name;
    Replicas replicas{};  // the count that it should have
    Replicas ready{};
    Replicas unavailable{};  // desired, but lost, stuck, overdue or not schedulable
    PoolReason reason{};
    std::optional<double> price{};                     // of one replica for an hour
    std::optional<double> replica_rps{};               // at its limit; empty until its speed is measured
    std::optional<double> price_per_million_tokens{};  // input and output tokens, at that rate
    std::optional<Seconds> startup{};                  // measured
    std::optional<double> losses_per_day{};            // of the time in which it had replicas
    std::optional<TimePoint> unavailable_since{};
};

}  // namespace dynaplan
