// Which replicas of a pool a lower count removes.
//
// ReplicaSets and Grove's PodCliques remove the pods that are not ready first. StatefulSets, LeaderWorkerSets
// and Grove's scaling groups remove the highest index, ready or not. An unknown kind may do the same.
// During an update, a Deployment shrinks each of its ReplicaSets, also if only the old one has ready pods.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <span>

#include "core/units.hpp"
#include "wire/kube/graph_pools.hpp"
#include "wire/kube/pod_list.hpp"

namespace dynaplan::cluster {

// Whether the labels of the pool's pods show the order in which a lower count removes them.
[[nodiscard]] bool has_indexed_pods(const wire::GraphPool&);

// False if the status has no ready count, or if that count may include a replica that is being removed
// in place of an unready one that stays.
[[nodiscard]] bool has_ready_count(const wire::WorkerGraph&, const wire::GraphPool&);

// What one list of all pods of a pool shows. Without a list, no index is known to be unready.
class RemovalOrder {
public:
    RemovalOrder() = default;
    explicit RemovalOrder(std::span<const wire::Pod>);

    // For InventoryRead: the highest indexes that are known to be unready or to have no pod.
    [[nodiscard]] std::optional<Replicas> unready_removed_first(const wire::GraphPool&) const;

private:
    std::set<std::int64_t> ready_;  // indexes whose listed pods are all ready
};

}  // namespace dynaplan::cluster
