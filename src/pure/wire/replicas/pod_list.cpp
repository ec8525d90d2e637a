#include "wire/replicas/pod_list.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include "core/text.hpp"
#include "wire/base/dom_parser.hpp"

namespace dynaplan::wire {

namespace {

// A large pool's list has megabytes, and is read at every poll. A member of an absent value is absent.
using PodValue = simdjson::simdjson_result<simdjson::dom::element>;

// The kubelet's reasons for a container that waits, and that waiting does not cure.
constexpr std::array<std::string_view, 9> container_failures{
    "ErrImagePull",      "ImagePullBackOff",     "ErrImageNeverPull",          "InvalidImageName",
    "ImageInspectError", "CreateContainerError", "CreateContainerConfigError", "RunContainerError",
    "CrashLoopBackOff"};
constexpr std::int64_t looping_restarts = 2;

template <class T>
T pod_field(const PodValue& value) {
    T found{};
    return value.get(found) == simdjson::SUCCESS ? found : T{};
}

std::string pod_text(const PodValue& value) { return std::string{pod_field<std::string_view>(value)}; }

std::vector<PodValue> pod_items(const PodValue& value) {
    std::vector<PodValue> items;
    simdjson::dom::array array;
    if (value.get(array) != simdjson::SUCCESS) return items;
    for (const simdjson::dom::element item : array) items.emplace_back(simdjson::dom::element{item});
    return items;
}

Obstacle obstacle_in(const PodValue& status) {
    return {pod_text(status["reason"]), pod_text(status["message"])};
}

std::optional<Obstacle> container_obstacle(const PodValue& container) {
    Obstacle waiting = obstacle_in(container["state"]["waiting"]);
    if (std::ranges::count(container_failures, waiting.reason) > 0) return waiting;
    // An engine that crashes while it loads the model spends most of its loop running.
    const auto restarts = pod_field<std::int64_t>(container["restartCount"]);
    if (restarts < looping_restarts || pod_field<bool>(container["ready"])) return std::nullopt;
    return Obstacle{"CrashLoopBackOff", "it has restarted " + std::to_string(restarts) + " times"};
}

void read_pod_status(const PodValue& status, Pod& pod) {
    for (const PodValue& condition : pod_items(status["conditions"])) {
        const std::string type = pod_text(condition["type"]);
        const std::string holds = pod_text(condition["status"]);
        if (type == "Ready") pod.ready = holds == "True";
        if (type == "DisruptionTarget" && holds == "True") pod.disruption = obstacle_in(condition);
        if (type != "PodScheduled" || holds != "False") continue;
        Obstacle found = obstacle_in(condition);
        const bool waits = found.reason == "Unschedulable" || found.reason == "SchedulingGated";
        // The scheduler nominates a node for a pod while it evicts others to make room.
        if (waits && pod_text(status["nominatedNodeName"]).empty()) pod.obstacle = std::move(found);
    }
    for (const char* list : {"initContainerStatuses", "containerStatuses"}) {
        for (const PodValue& container : pod_items(status[list])) {
            if (!pod.obstacle) pod.obstacle = container_obstacle(container);
        }
    }
    if (pod.terminating) pod.obstacle.reset();
}

// The pods of a LeaderWorkerSet also belong to StatefulSets, so the index of the group comes first.
void read_pod_labels(const PodValue& labels, Pod& pod) {
    for (const char* label :
         {"leaderworkerset.sigs.k8s.io/group-index", "grove.io/podcliquescalinggroup-replica-index",
          "statefulset.kubernetes.io/pod-name"}) {
        const std::string text = pod_text(labels[label]);
        if (text.empty()) continue;
        pod.index = parse_exact<std::uint32_t>(std::string_view{text}.substr(text.rfind('-') + 1));
        // A component of a graph can have one LeaderWorkerSet for each replica.
        pod.group = pod_text(labels["leaderworkerset.sigs.k8s.io/name"]) + '/' + text;
        return;
    }
}

}  // namespace

std::vector<Pod> parse_pods(std::string_view pod_list) {
    DomParser parser;
    std::vector<Pod> pods;
    for (const PodValue& item : pod_items(parser.parse(pod_list)["items"])) {
        const std::string phase = pod_text(item["status"]["phase"]);
        if (!item.is_object() || phase == "Failed" || phase == "Succeeded") continue;
        Pod& pod = pods.emplace_back();
        pod.uid = pod_text(item["metadata"]["uid"]);
        pod.name = pod_text(item["metadata"]["name"]);
        pod.node = pod_text(item["spec"]["nodeName"]);
        pod.terminating = !pod_text(item["metadata"]["deletionTimestamp"]).empty();
        const std::string size =
            pod_text(item["metadata"]["annotations"]["leaderworkerset.sigs.k8s.io/size"]);
        pod.group_size = parse_exact<std::uint32_t>(size).value_or(0);
        read_pod_labels(item["metadata"]["labels"], pod);
        read_pod_status(item["status"], pod);
    }
    return pods;
}

}  // namespace dynaplan::wire
