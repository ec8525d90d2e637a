// Names that the Dynamo operator derives from a graph: worker namespaces and pods.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "wire/kube/graph_pools.hpp"

namespace dynaplan::wire {

// The operator replaces dots with dashes in namespaces and in the names of workloads.
std::string without_dots(std::string name);

// The Dynamo namespaces of all worker generations that the graph's status lists, the current one first.
// These are exact names: a prefix would also match other graphs. Empty when worker_namespace() is.
std::vector<std::string> worker_namespaces(const WorkerGraph&, std::string_view base);

// The pools of type planner that have replicas, except the one that `own_pod` belongs to.
std::vector<std::string> other_planner_pools(const WorkerGraph&, std::string_view own_pod);

}  // namespace dynaplan::wire
