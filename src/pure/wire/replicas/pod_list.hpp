// Reads a list of pods for what they show of their replicas.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace dynaplan::wire {

struct Obstacle {
    std::string reason;  // as Kubernetes names it, such as Unschedulable or ImagePullBackOff
    std::string message;

    [[nodiscard]] std::string text() const { return message.empty() ? reason : reason + ": " + message; }
};

struct Pod {
    std::string uid;
    std::string name;
    std::string node;
    std::string group;                  // the same for all pods of a replica; empty if no label tells
    std::optional<std::int64_t> index;  // of its replica
    std::int64_t group_size = 0;        // 0 if no annotation tells
    bool ready = false;
    bool terminating = false;
    std::optional<Obstacle> obstacle;    // why it does not start
    std::optional<Obstacle> disruption;  // its condition DisruptionTarget
};

// Leaves out the pods that have ended. Empty if the text is no list.
std::vector<Pod> parse_pods(std::string_view pod_list);

}  // namespace dynaplan::wire
