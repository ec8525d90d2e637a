#include "wire/kube/removal_order.hpp"

#include <algorithm>

#include "core/text.hpp"
#include "wire/base/json_at_path.hpp"
#include "wire/kube/graph_state.hpp"

namespace dynaplan::wire {

namespace {

bool removes_unready_first(const GraphPool& pool) {
    const std::string& kind = pool.component_kind;
    // Where the operator names no kind, a component on single nodes is a Deployment or a PodClique.
    if (kind.empty()) return pool.nodes == 1;
    return kind == "Deployment" || kind == "ReplicaSet" || kind == "ReplicationController" ||
           kind == "PodClique";
}

// The pods of a LeaderWorkerSet also belong to StatefulSets, so the index of the group comes first.
std::optional<std::int64_t> replica_index_of(const nlohmann::json& pod) {
    for (const char* label :
         {"leaderworkerset.sigs.k8s.io/group-index", "grove.io/podcliquescalinggroup-replica-index",
          "statefulset.kubernetes.io/pod-name"}) {
        if (const auto text = text_at(pod, {"metadata", "labels", label}))
            return parse_exact<std::uint32_t>(std::string_view{*text}.substr(text->rfind('-') + 1));
    }
    return std::nullopt;
}

bool pod_serves(const nlohmann::json& pod) {
    if (text_at(pod, {"metadata", "deletionTimestamp"})) return false;
    return std::ranges::any_of(items_at(pod, {"status", "conditions"}), [](const nlohmann::json& condition) {
        return text_at(condition, {"type"}) == "Ready" && text_at(condition, {"status"}) == "True";
    });
}

}  // namespace

bool has_indexed_pods(const GraphPool& pool) {
    const std::string& kind = pool.component_kind;
    if (kind.empty()) return pool.nodes > 1;
    return kind == "StatefulSet" || kind == "LeaderWorkerSet" || kind == "PodCliqueScalingGroup";
}

bool has_ready_count(const WorkerGraph& graph, const GraphPool& pool) {
    const bool shrinks = pool.present > pool.replicas && !is_rolling(graph) && !pool.has_old_replicas;
    const bool partly_ready = pool.serving > 0 && pool.unready > 0;
    return pool.serving_known && (removes_unready_first(pool) || !shrinks || !partly_ready);
}

RemovalOrder::RemovalOrder(std::string_view pod_list) {
    const nlohmann::json list = json_of(pod_list);
    std::set<std::int64_t> unready;
    for (const nlohmann::json& pod : items_at(list, {"items"})) {
        if (const auto index = replica_index_of(pod)) (pod_serves(pod) ? ready_ : unready).insert(*index);
    }
    for (const std::int64_t index : unready) ready_.erase(index);
}

std::optional<Replicas> RemovalOrder::unready_removed_first(const GraphPool& pool) const {
    if (removes_unready_first(pool)) return std::nullopt;
    if (pool.serving == 0) return Replicas{pool.replicas};
    // A serving replica that the list does not show may have the highest index.
    if (!has_indexed_pods(pool) || std::ssize(ready_) < pool.serving) return Replicas{0};
    return Replicas{std::max<std::int64_t>(0, pool.replicas - 1 - *ready_.rbegin())};
}

}  // namespace dynaplan::wire
