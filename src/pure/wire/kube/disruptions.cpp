#include "wire/kube/disruptions.hpp"

#include <algorithm>
#include <array>
#include <cstdint>

#include "wire/base/date_time.hpp"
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

// The newest one. Null if the pod's node has none.
const NodeNotice* node_notice_of(const Pod& pod, const NodeNotices& nodes) {
    const auto node = nodes.find(pod.node);
    return node == nodes.end() ? nullptr : &*std::ranges::max_element(node->second, {}, &NodeNotice::since);
}

std::optional<Obstacle> notice_of(const Pod& pod, bool termination_counts, const NodeNotice* node) {
    const std::string name = "pod " + pod.name;
    if (node != nullptr) return Obstacle{"NodeRemoval", name + ": node " + pod.node + ' ' + node->text};
    if (pod.disruption) return Obstacle{"DisruptionTarget", name + ": " + pod.disruption->text()};
    if (pod.terminating && termination_counts) return Obstacle{"Terminating", name};
    return std::nullopt;
}

}  // namespace

std::vector<NodeNotice> node_notices(std::string_view node, std::span<const NodeNotice> before,
                                     TimePoint unix_time) {
    std::vector<NodeNotice> notices;
    const auto add = [&](const std::string& text, const std::optional<std::string>& stated) {
        const auto known = std::ranges::find(before, text, &NodeNotice::text);
        const TimePoint seen = known != before.end() ? known->since : unix_time;
        notices.push_back({text, std::min(seen, read_date_time(stated.value_or("")).value_or(seen))});
    };
    const nlohmann::json object = json_of(node);
    std::optional<std::string> cordoned_at;
    for (const nlohmann::json& taint : items_at(object, {"spec", "taints"})) {
        const std::string key = text_at(taint, {"key"}).value_or("");
        if (std::ranges::count(removal_taints, key) > 0)
            add("has the taint " + key, text_at(taint, {"timeAdded"}));
        if (key == "node.kubernetes.io/unschedulable") cordoned_at = text_at(taint, {"timeAdded"});
    }
    if (const auto deleted_at = text_at(object, {"metadata", "deletionTimestamp"}))
        add("is being deleted", deleted_at);
    if (value_at(object, {"spec", "unschedulable"}) == nlohmann::json(true)) add("is cordoned", cordoned_at);
    return notices;
}

Seconds notice_lifetime(Seconds startup) {
    constexpr double startups = 3.0;
    constexpr Seconds least{60.0};  // a drain takes this long to get going, however fast replicas start
    return std::max(least, startups * startup);
}

Disruptions find_disruptions(const GraphPool& pool, bool rolling, std::span<const Pod> pods,
                             const NodeNotices& nodes, TimePoint oldest) {
    struct Replica {
        bool ready = true;
        bool terminating = false;
        std::optional<Obstacle> notice;
        std::string expired;
    };
    std::map<std::string, Replica> replicas;
    for (const Pod& pod : pods) {
        Replica& replica = replicas[pod.group.empty() ? pod.uid : pod.group];
        // Without a ready count, the engines that report are counted, and a terminating one is not.
        replica.ready = replica.ready && pod.ready && (pool.serving_known || !pod.terminating);
        replica.terminating = replica.terminating || pod.terminating;
        const NodeNotice* node = node_notice_of(pod, nodes);
        const bool expired = node != nullptr && node->since <= oldest;
        if (expired) replica.expired = "node " + pod.node + ' ' + node->text;
        if (!replica.notice) replica.notice = notice_of(pod, !rolling, expired ? nullptr : node);
    }
    Disruptions found;
    std::int64_t staying = 0;
    std::int64_t noticed = 0;
    const Replica* example = nullptr;
    for (const auto& [key, replica] : replicas) {
        if (!replica.ready) continue;
        ++(replica.notice ? noticed : staying);
        if (replica.notice && (example == nullptr || example->terminating)) example = &replica;
        if (replica.notice || replica.expired.empty()) continue;
        found.expired = found.expired + Replicas{1};
        if (found.expired_cause.empty()) found.expired_cause = replica.expired;
    }
    // Some kinds stop counting a pod as soon as it terminates, and others once it is unready.
    const std::int64_t count = std::min(noticed, std::min(pool.serving, pool.replicas) - staying);
    if (count > 0 && example != nullptr) {
        found.replicas = Replicas{count};
        found.cause = example->notice;
    }
    return found;
}

}  // namespace dynaplan::wire
