#include "cluster/pending_pods.hpp"

#include <algorithm>
#include <string_view>

namespace dynaplan::cluster {

namespace {

// Even without a grace time, an ordinary start passes a gate, and the status lags behind a new count.
Seconds wait_for(std::string_view reason, Seconds grace) {
    constexpr Seconds passing{3.0};
    return reason == "Unschedulable" ? grace : std::max(grace, passing);
}

}  // namespace

std::string pod_selector_of(const wire::WorkerGraph& graph, const wire::GraphPool& pool) {
    if (!pool.scale)
        return "nvidia.com/dynamo-graph-deployment-name=" + graph.name +
               ",nvidia.com/dynamo-component=" + pool.name;
    // A LeaderWorkerSet publishes the selector of its leaders, but a group needs its workers too.
    constexpr std::string_view leaders = ",leaderworkerset.sigs.k8s.io/worker-index=0";
    std::string selector = pool.pod_selector;
    if (const std::size_t at = selector.find(leaders); at != std::string::npos)
        selector.erase(at, leaders.size());
    return selector;
}

void mark_incomplete_groups(const wire::GraphPool& pool, std::span<wire::Pod> pods) {
    std::map<std::string, std::int64_t> sizes;
    for (const wire::Pod& pod : pods) ++sizes[pod.group];
    for (wire::Pod& pod : pods) {
        const std::int64_t size = sizes[pod.group];
        if (size >= pod.group_size || pod.obstacle || pod.terminating || (pool.leader_first && !pod.ready))
            continue;
        pod.obstacle = {"FailedCreate",
                        "its group has " + std::to_string(size) + " of " + std::to_string(pod.group_size) +
                            " pods; look for a quota or an admission webhook in the StatefulSet's Events"};
    }
}

void PendingPods::forget_pods() {
    first_seen_.clear();
    groups_.clear();
    of_pod_.reset();
}

void PendingPods::update(std::span<const wire::Pod> pods, TimePoint now, Seconds grace) {
    const auto before = first_seen_;
    forget_pods();
    for (const wire::Pod& pod : pods) {
        if (pod.uid.empty() || !pod.obstacle) continue;
        const auto known = before.find(pod.uid);
        const TimePoint since = known == before.end() ? now : known->second;
        first_seen_.emplace(pod.uid, since);
        if (!pod.group.empty()) groups_.insert(pod.group);
        if (of_pod_ || now - since < wait_for(pod.obstacle->reason, grace)) continue;
        of_pod_ = {pod.obstacle->reason, wire::Obstacle{"pod " + pod.name, pod.obstacle->message}.text()};
    }
}

void PendingPods::update(const wire::GraphPool& pool, TimePoint now, Seconds grace) {
    // A quota may be full while other pods terminate, but no new node makes room in it.
    constexpr Seconds longest_refusal{20.0};
    grace = std::min(grace, longest_refusal);
    uncreated_since_ = pool.creation_failure ? std::optional{uncreated_since_.value_or(now)} : std::nullopt;
    of_creation_.reset();
    if (uncreated_since_ && now - *uncreated_since_ >= wait_for("FailedCreate", grace))
        of_creation_ = {"FailedCreate", pool.creation_failure.value_or("")};
}

Replicas PendingPods::unschedulable(const wire::GraphPool& pool) const {
    // A workload's selector matches one pod of each replica unless they are labelled, and a component's
    // matches all.
    const std::int64_t pods_each = pool.scale ? 1 : pool.nodes;
    const std::int64_t waiting =
        !groups_.empty() ? std::ssize(groups_) : (std::ssize(first_seen_) - 1) / pods_each + 1;
    const std::int64_t uncreated = std::max<std::int64_t>(1, pool.replicas - pool.present);
    // The extra pods of a rolling update, or those of an overlapping selector, are no missing replicas.
    return Replicas{std::clamp<std::int64_t>(pool.replicas - (pool.serving_known ? pool.serving : 0), 0,
                                             (of_pod_ ? waiting : 0) + (of_creation_ ? uncreated : 0))};
}

}  // namespace dynaplan::cluster
