// The sentences of an explanation that concern pools.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "core/stages.hpp"

namespace dynaplan::explain {

// Why a pool has its count, as a clause.
[[nodiscard]] std::string_view pool_cause(const PoolResult&);
// One line for the unit of the earlier stages, and one for each pool. None without pools.
[[nodiscard]] std::vector<std::string> pool_lines(const Stages&);
// The pools that are changing, each with its reason.
[[nodiscard]] std::string pool_detail(const Stages&);
// Workers that belong to no pool, or to two.
[[nodiscard]] std::vector<std::string> pool_findings(const Stages&);
// One sentence with the counts and the cause.
[[nodiscard]] std::string obstacle_finding(const ObstacleResult&);

}  // namespace dynaplan::explain
