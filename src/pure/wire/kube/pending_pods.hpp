// Finds the replicas of a pool that no node has room for.
//
// A pod is also unschedulable while a node autoscaler starts its node. Cluster Autoscaler and Karpenter show
// that only in events, which they also write before the cloud refuses the node. So time decides.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "core/units.hpp"
#include "wire/kube/graph_pools.hpp"

namespace dynaplan::wire {

// The label selector of the pool's pods. Empty if its workload publishes none.
std::string pod_selector_of(const WorkerGraph&, const GraphPool&);

// Follows one pool over successive lists of its pods.
class PendingPods {
public:
    // Once one pod has been unschedulable for `grace`, no node is on its way, so newer pods count too.
    void update(std::string_view pod_list, TimePoint now, Seconds grace);
    [[nodiscard]] Replicas unschedulable(const GraphPool&) const;

private:
    std::map<std::string, TimePoint> first_seen_;  // by uid: a StatefulSet reuses names
    bool past_grace_ = false;
};

}  // namespace dynaplan::wire
