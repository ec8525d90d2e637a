// Finds the replicas of a pool that cannot come, and why.
//
// A pod is also unschedulable while a node autoscaler starts its node. Cluster Autoscaler and Karpenter show
// that only in events, which they also write before the cloud refuses the node. A queue, a quota or a
// registry may give way too. So time decides.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>

#include "core/units.hpp"
#include "wire/kube/graph_pools.hpp"
#include "wire/kube/pod_list.hpp"

namespace dynaplan::cluster {

// The label selector of all pods of the pool. Empty if its workload publishes none.
std::string pod_selector_of(const wire::WorkerGraph&, const wire::GraphPool&);

// A LeaderWorkerSet shows no sign of workers that a quota or a webhook refuses. This gives the other pods of
// their group that obstacle.
void mark_incomplete_groups(const wire::GraphPool&, std::span<wire::Pod>);

// Follows one pool over successive reads of its workload and lists of its pods.
class PendingPods {
public:
    // Once one pod has met an obstacle for `grace`, newer pods that meet one count too.
    void update(std::span<const wire::Pod>, TimePoint now, Seconds grace);
    // The same for the pods that the workload fails to create.
    void update(const wire::GraphPool&, TimePoint now, Seconds grace);
    void forget_pods();

    [[nodiscard]] Replicas unschedulable(const wire::GraphPool&) const;
    // One that has lasted for the grace time.
    [[nodiscard]] std::optional<wire::Obstacle> obstacle() const { return of_pod_ ? of_pod_ : of_creation_; }

private:
    std::map<std::string, TimePoint> first_seen_;  // by uid: a StatefulSet reuses names
    std::set<std::string> groups_;                 // of those pods, where labels tell
    std::optional<wire::Obstacle> of_pod_;
    std::optional<TimePoint> uncreated_since_;
    std::optional<wire::Obstacle> of_creation_;
};

}  // namespace dynaplan::cluster
