#include "cluster/disruptions.hpp"

#include <algorithm>
#include <cstdint>
#include <map>

namespace dynaplan::cluster {

namespace {

// The newest one. Null if the pod's node has none.
const wire::NodeNotice* node_notice_of(const wire::Pod& pod, const wire::NodeNotices& nodes) {
    const auto node = nodes.find(pod.node);
    return node == nodes.end() ? nullptr
                               : &*std::ranges::max_element(node->second, {}, &wire::NodeNotice::since);
}

std::optional<wire::Obstacle> notice_of(const wire::Pod& pod, bool termination_counts,
                                        const wire::NodeNotice* node) {
    const std::string name = "pod " + pod.name;
    if (node != nullptr) return wire::Obstacle{"NodeRemoval", name + ": node " + pod.node + ' ' + node->text};
    if (pod.disruption) return wire::Obstacle{"DisruptionTarget", name + ": " + pod.disruption->text()};
    if (pod.terminating && termination_counts) return wire::Obstacle{"Terminating", name};
    return std::nullopt;
}

}  // namespace

Seconds notice_lifetime(Seconds startup) {
    constexpr double startups = 3.0;
    constexpr Seconds least{60.0};  // a drain takes this long to get going, however fast replicas start
    return std::max(least, startups * startup);
}

Disruptions find_disruptions(const wire::GraphPool& pool, bool rolling, std::span<const wire::Pod> pods,
                             const wire::NodeNotices& nodes, TimePoint oldest) {
    struct Replica {
        bool ready = true;
        bool terminating = false;
        std::optional<wire::Obstacle> notice;
        std::string expired;
    };
    std::map<std::string, Replica> replicas;
    for (const wire::Pod& pod : pods) {
        Replica& replica = replicas[pod.group.empty() ? pod.uid : pod.group];
        // Without a ready count, the engines that report are counted, and a terminating one is not.
        replica.ready = replica.ready && pod.ready && (pool.serving_known || !pod.terminating);
        replica.terminating = replica.terminating || pod.terminating;
        const wire::NodeNotice* node = node_notice_of(pod, nodes);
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

}  // namespace dynaplan::cluster
