#include "wire/kube/pending_pods.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include "wire/base/json_at_path.hpp"

namespace dynaplan::wire {

namespace {

using nlohmann::json;

// The kubelet's reasons for a container that waits, and that waiting does not cure.
constexpr std::array<std::string_view, 9> container_failures{
    "ErrImagePull",      "ImagePullBackOff",     "ErrImageNeverPull",          "InvalidImageName",
    "ImageInspectError", "CreateContainerError", "CreateContainerConfigError", "RunContainerError",
    "CrashLoopBackOff"};
constexpr std::int64_t looping_restarts = 2;

// Even without a grace time, an ordinary start passes a gate, and the status lags behind a new count.
Seconds wait_for(std::string_view reason, Seconds grace) {
    constexpr Seconds passing{3.0};
    return reason == "Unschedulable" ? grace : std::max(grace, passing);
}

Obstacle obstacle_in(const json& status) {
    return {text_at(status, {"reason"}).value_or(""), text_at(status, {"message"}).value_or("")};
}

std::optional<Obstacle> container_obstacle(const json& container) {
    const Obstacle waiting = obstacle_in(value_at(container, {"state", "waiting"}));
    if (std::ranges::count(container_failures, waiting.reason) > 0) return waiting;
    // An engine that crashes while it loads the model spends most of its loop running.
    const std::int64_t restarts = count_at(container, {"restartCount"}).value_or(0);
    if (restarts < looping_restarts || value_at(container, {"ready"}) == json(true)) return std::nullopt;
    return Obstacle{"CrashLoopBackOff", "it has restarted " + std::to_string(restarts) + " times"};
}

// The scheduler nominates a node for a pod while it evicts others to make room.
std::optional<Obstacle> obstacle_of(const json& pod) {
    const auto phase = text_at(pod, {"status", "phase"});
    if (text_at(pod, {"metadata", "deletionTimestamp"}) || phase == "Failed" || phase == "Succeeded")
        return std::nullopt;
    for (const json& condition : items_at(pod, {"status", "conditions"})) {
        if (text_at(condition, {"type"}) != "PodScheduled" || text_at(condition, {"status"}) != "False")
            continue;
        Obstacle found = obstacle_in(condition);
        const bool waits = found.reason == "Unschedulable" || found.reason == "SchedulingGated";
        if (waits && !text_at(pod, {"status", "nominatedNodeName"})) return found;
    }
    for (const char* list : {"initContainerStatuses", "containerStatuses"}) {
        for (const json& container : items_at(pod, {"status", list})) {
            if (auto found = container_obstacle(container)) return found;
        }
    }
    return std::nullopt;
}

}  // namespace

std::string pod_selector_of(const WorkerGraph& graph, const GraphPool& pool) {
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

void PendingPods::forget_pods() {
    first_seen_.clear();
    groups_.clear();
    of_pod_.reset();
}

void PendingPods::update(std::string_view pod_list, TimePoint now, Seconds grace) {
    const json list = json_of(pod_list);
    const auto before = first_seen_;
    forget_pods();
    for (const json& pod : items_at(list, {"items"})) {
        const auto uid = text_at(pod, {"metadata", "uid"});
        std::optional<Obstacle> obstacle = obstacle_of(pod);
        if (!uid || !obstacle) continue;
        const auto known = before.find(*uid);
        const TimePoint since = known == before.end() ? now : known->second;
        first_seen_.emplace(*uid, since);
        if (auto group = text_at(pod, {"metadata", "labels", "leaderworkerset.sigs.k8s.io/group-index"}))
            groups_.insert(std::move(*group));
        if (of_pod_ || now - since < wait_for(obstacle->reason, grace)) continue;
        obstacle->message =
            "pod " + text_at(pod, {"metadata", "name"}).value_or(*uid) + ": " + obstacle->message;
        of_pod_ = std::move(obstacle);
    }
}

void PendingPods::update(const GraphPool& pool, TimePoint now, Seconds grace) {
    uncreated_since_ = pool.creation_failure ? std::optional{uncreated_since_.value_or(now)} : std::nullopt;
    of_creation_.reset();
    if (uncreated_since_ && now - *uncreated_since_ >= wait_for("FailedCreate", grace))
        of_creation_ = {"FailedCreate", pool.creation_failure.value_or("")};
}

Replicas PendingPods::unschedulable(const GraphPool& pool) const {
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

}  // namespace dynaplan::wire
