// A run with a disturbance that recurs, as a few numbers that a seed draws, a search varies, and a text
// holds.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "disturbance.hpp"

namespace dynaplan::unattended {

// The disturbance recurs from the end of the warm-up until then.
inline constexpr double recurs_until_s = warm_up_s + 4.0 * hour_s;

// All but `bursts` are symptoms that replicas do not cure.
enum class Trouble : std::uint8_t { quota, extra_quota, late, gauge, rate_limit, concurrency_limit, bursts };
// Each of them loses all state.
enum class Restarts : std::uint8_t { none, once, loop };

struct RecurringCase {
    // Consecutive seeds share a twin.
    static RecurringCase of_seed(std::uint64_t seed);
    // Reads what text() writes. Numbers that are left out keep their defaults. Throws std::invalid_argument.
    static RecurringCase parse(std::string_view text);
    [[nodiscard]] std::string text() const;

    // Draws one to three of the parameters again, or moves them a little. The load stays within `most_load`.
    // It makes no bursts, and neither begins nor ends a loop of restarts.
    [[nodiscard]] RecurringCase varied(sim::Random&, double most_load) const;

    [[nodiscard]] Deployment deployment() const;
    // The recurring one comes first.
    [[nodiscard]] std::vector<Disturbance> disturbances() const;
    [[nodiscard]] bool has_twin_of(const RecurringCase&) const;
    bool operator==(const RecurringCase&) const = default;

    // These make the twin.
    std::uint64_t fleet = 0;  // the seed of all that the deployment does not get from here
    double load = 4.0;        // at the peak, in replicas of all roles
    double startup_s = 120.0;
    double startup_spread = 0.0;
    double wander = 0.0;
    double memory_s = 200.0;  // of the wander

    Trouble trouble = Trouble::quota;
    double strength = 0.5;      // 0 is the mildest size of the trouble, and 1 the worst
    double length = 1.0;        // of an episode, in start-up times
    double period = 10.0;       // likewise
    double irregularity = 0.0;  // see Disturbance::recur
    double queue_s = 0.0;       // of a router's limit
    Restarts restarts = Restarts::none;
    double restart_s = 180.0;  // between the restarts of a loop; a single one comes after 10 times as long
    std::uint64_t rules_left_out = 0;  // is not part of text()
};

}  // namespace dynaplan::unattended
