// Finds the nodes that stay for a few replicas, which the free and spare GPUs of other nodes would hold.
// Nothing moves a replica, so the operator is told.
#pragma once

#include <cstddef>
#include <vector>

#include "cluster/node_plan.hpp"

namespace dynaplan::cluster {

struct MovableNode {
    std::size_t node = 0;
    Gpus needed{};  // by its replicas
};

// All of them could go together. The emptiest comes first.
[[nodiscard]] std::vector<MovableNode> movable_nodes(const NodeFacts&, const NodePlan&);

}  // namespace dynaplan::cluster
