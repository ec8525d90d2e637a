// Deployments on one budget that is too small at times, as a few numbers that a seed draws, a search varies,
// and a text holds.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "disturbance.hpp"

namespace dynaplan::unattended {

inline constexpr double shared_run_s = 3.0 * hour_s;

struct Tenant {
    Deployment deployment;
    std::vector<Disturbance> disturbances;
    double weight = 1.0;
};

struct SharedCase {
    static SharedCase of_seed(std::uint64_t seed);
    // Reads what text() writes. Throws std::invalid_argument.
    static SharedCase parse(std::string_view text);
    [[nodiscard]] std::string text() const;
    // Replaces a deployment, or draws the budget or the weights again.
    [[nodiscard]] SharedCase varied(sim::Random&) const;

    // Some have both roles, pools whose speed, price and start-up time change, bursts, or a router's limit.
    [[nodiscard]] std::vector<Tenant> tenants() const;
    // It holds at least the replicas that run at the beginning.
    [[nodiscard]] std::int64_t budget() const;

    std::vector<std::uint64_t> fleets;   // the seeds of 1 to 5 deployments
    std::uint64_t budget_percent = 100;  // of the GPUs that all peak loads need
    std::uint64_t weight_range = 1;      // the highest weight that a deployment can draw; the lowest is 1
};

}  // namespace dynaplan::unattended
