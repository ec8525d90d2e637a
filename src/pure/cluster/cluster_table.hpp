// The GPU nodes of a cluster, the pods that use them, and the rules for their admission. Times are Unix
// times.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "wire/kube/gpu_node.hpp"
#include "wire/kube/pod_list.hpp"

namespace dynaplan::cluster {

class ClusterTable {
public:
    struct Node {
        wire::GpuNode facts;
        wire::PlacementJson traits;
        TimePoint changed_at{};       // a pod has come or gone
        std::vector<bool> refuses{};  // by placement
    };
    struct Pod {
        std::string uid;
        std::string node;
        Gpus gpus{};
        bool has_claims = false;
        bool terminating = false;
        std::optional<TimePoint> gone_by{};
        std::int64_t priority = 0;
        std::optional<TimePoint> waits_since{};  // the scheduler has found no node
        bool lacks_resources = false;
        std::optional<TimePoint> gated_since{};  // it waits for admission, as by Kueue
        std::string placement{};                 // only while it waits
    };
    struct Admission {
        std::set<std::string, std::less<>> gpu_quotas;   // by NAMESPACE/NAME
        std::map<std::string, std::int64_t> preempting;  // the values of PriorityClasses, by name
        std::string unknown;                             // why these cannot be read, if so
    };
    using Names = std::set<std::string>;
    using Nodes = std::map<std::string, Node, std::less<>>;
    using Pods = std::map<std::string, Pod, std::less<>>;  // by NAMESPACE/NAME

    [[nodiscard]] static bool uses_gpus(const wire::Pod& pod) {
        return pod.gpus > Gpus{0} || !pod.claims.empty();
    }

    // A node autoscaler keeps a node for such a pod. It disregards those of DaemonSets, and static pods.
    [[nodiscard]] static bool keeps_node_without_gpus(const wire::Pod&);

    // An empty value removes the entry.
    void set_node(const std::string& name, std::optional<wire::GpuNode>, TimePoint now);
    void set_pod(const std::string& key, const std::optional<wire::Pod>&, TimePoint now);
    // These remove all other entries.
    void keep_nodes(const std::set<std::string>& names);
    void keep_pods(const std::set<std::string>& keys, TimePoint now);

    // Positions stay valid until begin_survey().
    [[nodiscard]] std::size_t position_of(const std::string& placement);
    void begin_survey();
    // Brings each node's `refuses` up to date.
    void match_placements();

    [[nodiscard]] const Nodes& nodes() const { return nodes_; }
    [[nodiscard]] const Pods& pods() const { return pods_; }
    // The pods without GPUs that keep a node, by NAMESPACE/NAME.
    [[nodiscard]] const Names& guests_of(const std::string& node) const;

    Admission admission;

private:
    void note_change(const std::string& node, TimePoint now);
    void remove_guest(const std::string& key, TimePoint now);

    Nodes nodes_;
    Pods pods_;
    std::map<std::string, std::string> hosts_;  // the node of each guest
    std::map<std::string, Names> guests_;       // by node
    std::map<std::string, std::size_t, std::less<>> positions_;
    std::vector<bool> is_used_;  // by placement, since begin_survey()
    std::vector<wire::PlacementJson> placements_;
};

}  // namespace dynaplan::cluster
