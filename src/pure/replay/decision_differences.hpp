// Where two runs over the same recording ask for different fleets.
#pragma once

#include <vector>

#include "core/pools.hpp"
#include "core/tick.hpp"
#include "replay/run_report.hpp"

namespace dynaplan::replay {

// What a run has last decided. Before its first decision, the fleet as it was.
struct DecidedFleet {
    ScalingTarget roles;
    PoolCounts pools;
    bool operator==(const DecidedFleet&) const = default;
};

// A period in which neither run changes its counts.
struct DecisionDifference {
    TimePoint from{};
    TimePoint until{};
    DecidedFleet before;
    DecidedFleet after;
};

// Refused proposals do not count. The last period lasts until `end`.
[[nodiscard]] std::vector<DecisionDifference> differences_between(const std::vector<DecisionRow>& before,
                                                                  const std::vector<DecisionRow>& after,
                                                                  TimePoint end);

}  // namespace dynaplan::replay
