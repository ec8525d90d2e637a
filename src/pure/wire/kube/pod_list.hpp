// Reads a pod for what it shows of its replica.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/units.hpp"
#include "wire/kube/accelerators.hpp"
#include "wire/kube/pod_engine.hpp"

namespace dynaplan::wire {

inline constexpr const char* deletion_cost_key = "controller.kubernetes.io/pod-deletion-cost";
// A copy of the cost that we set. It tells our costs from those of others, also after a restart.
inline constexpr const char* own_deletion_cost_key = "dynaplan/pod-deletion-cost";

struct Obstacle {
    std::string reason;  // as Kubernetes names it, such as Unschedulable or ImagePullBackOff
    std::string message;

    [[nodiscard]] std::string text() const { return message.empty() ? reason : reason + ": " + message; }
    bool operator==(const Obstacle&) const = default;
};

struct Pod {
    std::string uid;
    std::string name;
    std::string node;
    std::vector<std::string> owners;    // its controller and the workloads behind that, as Deployment/chat
    std::string group;                  // the same for all pods of a replica; empty if no label tells
    std::optional<std::int64_t> index;  // of its replica
    std::int64_t group_size = 0;        // 0 if no annotation tells
    bool leads_group = true;
    bool ready = false;
    bool terminating = false;
    std::optional<TimePoint> gone_by;     // Unix time at which the grace period of a terminating pod ends
    bool is_pending = false;              // its phase
    std::optional<TimePoint> created_at;  // Unix time
    bool probed = false;                  // a container has a readiness or startup probe
    std::optional<bool> serves;           // by what its engine does, where that contradicts `ready`
    std::optional<Obstacle> obstacle;     // why it does not start
    Obstacle state;                       // while it is not ready: what it does, in the words of Kubernetes
    bool node_lost = false;               // the control plane has marked it, because its node is not ready
    std::optional<Obstacle> failure;      // of a container, from its first crash on
    std::optional<Obstacle> disruption;   // its condition DisruptionTarget

    Gpus gpus{};                      // that it requests
    std::vector<std::string> claims;  // the names of its ResourceClaims, as far as they have been created
    bool gpus_shared = false;         // a table has counted one of them for another pod
    std::string gpu_type;             // that it selects or claims (wire/kube/gpu_type.hpp)

    std::string placement;     // what it asks of a node (wire/kube/gpu_node.hpp)
    bool must_spread = false;  // a topology spread constraint is strict
    std::int64_t priority = 0;

    std::string address;
    std::map<std::string, std::int64_t> ports;  // TCP only, by name, or by number if they have none
    std::string annotated_port;                 // by prometheus.io/port
    std::string annotated_path;                 // by prometheus.io/path, if that is a valid path
    PodEngine engine;
    std::string
        aborting_container;  // that of its engine, if that drops running requests when the pod is deleted

    std::optional<std::string> deletion_cost;
    std::optional<std::string> own_deletion_cost;

    [[nodiscard]] bool waits_for_node() const {
        return node.empty() && obstacle && obstacle->reason == "Unschedulable";
    }
    // The scheduler says that a node lacks something which other pods hold. It gives the same reason for a
    // missing volume.
    [[nodiscard]] bool waits_for_resources() const {
        return waits_for_node() && (obstacle->message.find("Insufficient ") != std::string::npos ||
                                    obstacle->message.find("Too many pods") != std::string::npos);
    }
    bool operator==(const Pod&) const = default;
};

// Whether a pod still terminates well after its grace period, as on a dead node. Nothing waits for such a
// pod.
[[nodiscard]] inline bool is_stuck_terminating(std::optional<TimePoint> gone_by, TimePoint unix_time) {
    constexpr Seconds cleanup_time{60.0};  // the kubelet needs some of it, and clocks differ
    return gone_by && *gone_by < unix_time - cleanup_time;
}

// Empty if the text is no object, or the pod has ended.
std::optional<Pod> parse_pod(std::string_view text, const AcceleratorNames& = {});

// A pod that the kubelet has rejected or evicted. It holds nothing, and its controller makes another.
struct FailedPod {
    std::string name;
    std::string node;
    Obstacle cause;
    TimePoint at{};  // Unix time of the last change that it shows
};
// Empty for any other pod.
std::optional<FailedPod> parse_failed_pod(std::string_view text);

}  // namespace dynaplan::wire
