#include "wire/replicas/disruptions.hpp"

#include <algorithm>
#include <array>
#include <cstdint>

#include "wire/base/json_at_path.hpp"

namespace dynaplan::wire {

namespace {

// DeletionCandidateOfClusterAutoscaler and AWS's rebalance recommendation only say that a node might go.
constexpr std::array<std::string_view, 9> removal_taints{
    "karpenter.sh/disrupted",
    "karpenter.sh/disruption",  // before Karpenter 1.0
    "ToBeDeletedByClusterAutoscaler",
    "cloud.google.com/impending-node-termination",
    "aws-node-termination-handler/spot-itn",
    "aws-node-termination-handler/asg-lifecycle-termination",
    "aws-node-termination-handler/scheduled-maintenance",
    "node.cloudprovider.kubernetes.io/shutdown",
    "node.kubernetes.io/out-of-service"};

std::optional<Obstacle> notice_of(const Pod& pod, bool termination_counts, const NodeNotices& nodes) {
    const std::string name = "pod " + pod.name;
    if (const auto node = nodes.find(pod.node); node != nodes.end())
        return Obstacle{"NodeRemoval", name + ": node " + pod.node + ' ' + node->second};
    if (pod.disruption) return Obstacle{"DisruptionTarget", name + ": " + pod.disruption->text()};
    if (pod.terminating && termination_counts) return Obstacle{"Terminating", name};
    return std::nullopt;
}

}  // namespace

std::string node_notice(std::string_view node) {
    const nlohmann::json object = json_of(node);
    for (const nlohmann::json& taint : items_at(object, {"spec", "taints"})) {
        const std::string key = text_at(taint, {"key"}).value_or("");
        if (std::ranges::count(removal_taints, key) > 0) return "has the taint " + key;
    }
    if (text_at(object, {"metadata", "deletionTimestamp"})) return "is being deleted";
    return value_at(object, {"spec", "unschedulable"}) == nlohmann::json(true) ? "is cordoned" : "";
}

Disruptions find_disruptions(const GraphPool& pool, bool rolling, std::span<const Pod> pods,
                             const NodeNotices& nodes) {
    struct Replica {
        bool ready = true;
        bool terminating = false;
        std::optional<Obstacle> notice;
    };
    std::map<std::string, Replica> replicas;
    for (const Pod& pod : pods) {
        Replica& replica = replicas[pod.group.empty() ? pod.uid : pod.group];
        // Without a ready count, the engines that report are counted, and a terminating one is not.
        replica.ready = replica.ready && pod.ready && (pool.serving_known || !pod.terminating);
        replica.terminating = replica.terminating || pod.terminating;
        if (!replica.notice) replica.notice = notice_of(pod, !rolling, nodes);
    }
    std::int64_t staying = 0;
    std::int64_t noticed = 0;
    const Replica* example = nullptr;
    for (const auto& [key, replica] : replicas) {
        if (!replica.ready) continue;
        ++(replica.notice ? noticed : staying);
        if (replica.notice && (example == nullptr || example->terminating)) example = &replica;
    }
    // Some kinds stop counting a pod as soon as it terminates, and others once it is unready.
    const std::int64_t count = std::min(noticed, std::min(pool.serving, pool.replicas) - staying);
    return count > 0 && example != nullptr ? Disruptions{Replicas{count}, example->notice} : Disruptions{};
}

}  // namespace dynaplan::wire
