// Plans the annotations that make a ReplicaSet remove the chosen pods first.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "wire/kube/kube_api.hpp"
#include "wire/kube/workload.hpp"

namespace dynaplan::wire {

struct DeletionCostPlan {
    std::vector<KubeCall> patches;
    std::vector<std::string> skipped;  // not a pod of the Deployment, or its cost is not ours
};

// Gives the pods in `remove` negative costs, the lowest first, and clears our costs from the other pods.
DeletionCostPlan plan_deletion_costs(const WorkloadAddress& deployment, std::string_view pod_list,
                                     const std::vector<std::string>& remove);

}  // namespace dynaplan::wire
