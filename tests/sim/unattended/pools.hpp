// Seeded deployments with pools, what goes wrong in them, and the rules that they must keep.
#pragma once

#include <cstdint>
#include <ostream>
#include <string>
#include <vector>

#include "run.hpp"

namespace dynaplan::unattended {

inline constexpr std::uint64_t pool_seeds_per_twin = 2;

// 2 to 4 pools. One pool of each role is dependable: it has no maximum and never runs out, and the budget has
// room for it alone.
Deployment pooled_deployment(std::uint64_t number);
// The same with stock-outs and losses, which all end 2 hours before the run does.
Deployment with_stock_outs(Deployment, std::uint64_t seed);
// Those of the other seeds, except limits of the router.
std::vector<Disturbance> pool_disturbances(const Deployment&, std::uint64_t seed);

// Each broken rule as "rule: what happened".
std::vector<std::string> broken_pool_rules(const Deployment&, const Run&);
std::vector<std::string> broken_pool_rules_of_twin(const Deployment&, const Run& twin);

// The most moves in any hour after the warm-up. A move is a rise of one pool and a fall of another of its
// role, close in time.
std::int64_t most_moves_in_an_hour(const Deployment&, const Run&);

std::string describe_pools(const Deployment&);
void print_pool_timeline(std::ostream&, const Deployment&, const Run&, double every_s);

}  // namespace dynaplan::unattended
