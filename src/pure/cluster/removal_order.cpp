#include "cluster/removal_order.hpp"

#include <algorithm>

#include "cluster/graph_state.hpp"

namespace dynaplan::cluster {

namespace {

bool removes_unready_first(const wire::GraphPool& pool) {
    const std::string& kind = pool.component_kind;
    // Where the operator names no kind, a component on single nodes is a Deployment or a PodClique.
    if (kind.empty()) return pool.nodes == 1;
    return kind == "Deployment" || kind == "ReplicaSet" || kind == "ReplicationController" ||
           kind == "PodClique";
}

}  // namespace

bool has_indexed_pods(const wire::GraphPool& pool) {
    const std::string& kind = pool.component_kind;
    if (kind.empty()) return pool.nodes > 1;
    return kind == "StatefulSet" || kind == "LeaderWorkerSet" || kind == "PodCliqueScalingGroup";
}

bool has_ready_count(const wire::WorkerGraph& graph, const wire::GraphPool& pool) {
    const bool shrinks = pool.present > pool.replicas && !is_rolling(graph) && !pool.has_old_replicas;
    const bool partly_ready = pool.serving > 0 && pool.unready > 0;
    return pool.serving_known && (removes_unready_first(pool) || !shrinks || !partly_ready);
}

RemovalOrder::RemovalOrder(std::span<const wire::Pod> pods) {
    std::set<std::int64_t> unready;
    for (const wire::Pod& pod : pods) {
        if (pod.index) (pod.ready && !pod.terminating ? ready_ : unready).insert(*pod.index);
    }
    for (const std::int64_t index : unready) ready_.erase(index);
}

std::optional<Replicas> RemovalOrder::unready_removed_first(const wire::GraphPool& pool) const {
    if (removes_unready_first(pool) && !pool.has_old_replicas) return std::nullopt;
    if (pool.serving == 0) return Replicas{pool.replicas};
    // A serving replica that the list does not show may have the highest index.
    if (!has_indexed_pods(pool) || std::ssize(ready_) < pool.serving) return Replicas{0};
    return Replicas{std::max<std::int64_t>(0, pool.replicas - 1 - *ready_.rbegin())};
}

}  // namespace dynaplan::cluster
