// What the pods of a workload show: which do not serve and why, and whether they abort requests when they go.
#pragma once

#include <map>
#include <span>
#include <string>
#include <string_view>

#include "explain/condition.hpp"
#include "wire/kube/pod_list.hpp"

namespace dynaplan::explain {

// Since when each pod has not served. All times are Unix times.
class PodWaits {
public:
    struct Rules {
        std::string name_space;
        Seconds grace{0.0};             // for a node, volumes and the image
        Seconds startup{0.0};           // that a replica usually takes
        bool counts_as_unable = false;  // the inventory says that replicas cannot start
    };

    void update(std::span<const wire::Pod>, TimePoint now);
    // At most one each for the pods that wait for a node, that have lost theirs, that have stopped serving,
    // and that start. Pods whose containers fail have their own.
    [[nodiscard]] Conditions conditions(std::span<const wire::Pod>, TimePoint now, const Rules&) const;

private:
    struct History {
        TimePoint since{};  // it has served, or has not
        bool serves = false;
        bool has_served = false;
    };
    std::map<std::string, History> pods_;  // by name and uid
};

// For a workload that lacks replicas. Empty if the failure is too old to be the cause. `now` is a Unix time.
[[nodiscard]] std::optional<Condition> failed_pod_condition(const wire::FailedPod&, TimePoint now);

// `workload` is as kubectl takes it.
[[nodiscard]] Condition abort_condition(std::string_view name_space, std::string_view workload,
                                        std::string_view container);

}  // namespace dynaplan::explain
