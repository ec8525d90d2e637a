#include "wire/kube/pending_pods.hpp"

#include <algorithm>
#include <utility>

#include "wire/base/json_at_path.hpp"

namespace dynaplan::wire {

namespace {

// The scheduler nominates a node for a pod while it evicts others to make room.
bool lacks_a_node(const nlohmann::json& pod) {
    if (text_at(pod, {"metadata", "deletionTimestamp"}) || text_at(pod, {"status", "nominatedNodeName"}))
        return false;
    return std::ranges::any_of(items_at(pod, {"status", "conditions"}), [](const nlohmann::json& condition) {
        return text_at(condition, {"type"}) == "PodScheduled" && text_at(condition, {"status"}) == "False" &&
               text_at(condition, {"reason"}) == "Unschedulable";
    });
}

}  // namespace

std::string pod_selector_of(const WorkerGraph& graph, const GraphPool& pool) {
    if (pool.scale) return pool.pod_selector;
    return "nvidia.com/dynamo-graph-deployment-name=" + graph.name +
           ",nvidia.com/dynamo-component=" + pool.name;
}

void PendingPods::update(std::string_view pod_list, TimePoint now, Seconds grace) {
    const nlohmann::json list = json_of(pod_list);
    const auto before = std::exchange(first_seen_, {});
    past_grace_ = false;
    for (const nlohmann::json& pod : items_at(list, {"items"})) {
        const auto uid = text_at(pod, {"metadata", "uid"});
        if (!uid || !lacks_a_node(pod)) continue;
        const auto known = before.find(*uid);
        const TimePoint since = known == before.end() ? now : known->second;
        first_seen_.emplace(*uid, since);
        past_grace_ = past_grace_ || now - since >= grace;
    }
}

Replicas PendingPods::unschedulable(const GraphPool& pool) const {
    if (!past_grace_) return Replicas{0};
    // A workload's selector matches one pod of each replica, and a component's matches all.
    const std::int64_t pods_each = pool.scale ? 1 : pool.nodes;
    const std::int64_t replicas = (std::ssize(first_seen_) - 1) / pods_each + 1;
    // The extra pods of a rolling update, or those of an overlapping selector, are no missing replicas.
    return Replicas{std::clamp<std::int64_t>(pool.replicas - pool.serving, 0, replicas)};
}

}  // namespace dynaplan::wire
