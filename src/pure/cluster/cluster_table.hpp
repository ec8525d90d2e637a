// The GPU nodes of a cluster, and all pods that ask for GPUs. Times are Unix times.
#pragma once

#include <cstddef>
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
        std::optional<TimePoint> waits_since{};  // the scheduler has found no node
        bool lacks_resources = false;
        std::optional<TimePoint> gated_since{};  // it waits for admission, as by Kueue
        std::string placement{};                 // only while it waits
    };
    using Nodes = std::map<std::string, Node, std::less<>>;
    using Pods = std::map<std::string, Pod, std::less<>>;  // by NAMESPACE/NAME

    [[nodiscard]] static bool uses_gpus(const wire::Pod& pod) {
        return pod.gpus > Gpus{0} || !pod.claims.empty();
    }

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

private:
    void note_change(const std::string& node, TimePoint now);

    Nodes nodes_;
    Pods pods_;
    std::map<std::string, std::size_t, std::less<>> positions_;
    std::vector<wire::PlacementJson> placements_;
};

}  // namespace dynaplan::cluster
