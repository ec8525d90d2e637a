// Joins the pods of all models with the cluster's nodes and other pods, and plans the nodes.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "cluster/cluster_table.hpp"
#include "cluster/node_plan.hpp"
#include "cluster/pod_choice.hpp"
#include "core/stages.hpp"
#include "wire/kube/node_notices.hpp"

namespace dynaplan::cluster {

struct SurveyedWorkload {
    Role role{};
    std::string_view pool{};
    std::span<const wire::Pod> pods{};
    PodChoice choice = PodChoice::pods_unknown;
    bool awaits_pods = false;  // their first list is on its way
    bool has_groups = false;   // a replica has several pods
    Replicas desired{};
    Gpus each{};
    const wire::NodeNotices* notices = nullptr;
    std::string_view name_space{};
    bool is_refused = false;  // its pods cannot be created, as under a full quota

    std::string_view model{};
    std::string_view cluster{};    // empty for that of the table
    std::optional<NodeAsk> ask{};  // empty if its planner does not follow the plan
    // For a scale-down that is about to happen. Among equals, the pods go in this order, and the first
    // `stuck` go before all others.
    std::optional<std::span<const std::string>> ranking{};
    std::size_t stuck = 0;
    // The pods of the previous scale-down, if `pods` does not show its result yet. They go first too.
    std::span<const std::string> leaving{};
};

// Whose GPUs these are.
enum class GpuUse : std::uint8_t { model, spare, other };

struct SurveyedPod {
    std::string_view owner;  // a model, or the namespace of another workload
    std::string_view name;
    GpuUse use = GpuUse::model;
    std::optional<TimePoint> waits_since{};
    bool lacks_resources = false;
    bool is_guest = false;  // it uses no GPU, but keeps its node
};

struct SurveyedNode {
    std::string name;
    const ClusterTable::Node* entry = nullptr;  // null if the table does not have it
    std::vector<std::size_t> pods{};
    bool has_claims = false;

    // Whether its GPUs, and those of its pods, can be counted against each other.
    [[nodiscard]] bool has_whole_gpus() const {
        return entry != nullptr && entry->facts.has_whole_gpus() && !has_claims;
    }
};

// It refers to its arguments, and holds only while they do not change.
class NodeSurvey {
public:
    // Without a table, there are no spare replicas.
    NodeSurvey(std::span<const SurveyedWorkload>, ClusterTable*, TimePoint unix_time);

    // These take the position of a workload.
    [[nodiscard]] NodeTerms terms_of(std::size_t) const;
    // Empty if it is unknown which pods go.
    [[nodiscard]] std::vector<std::string> removals_of(std::size_t) const;
    [[nodiscard]] bool has_whole_gpus(std::size_t) const;
    // How its spare replicas could harm others, as the end of a sentence. Empty if they cannot.
    [[nodiscard]] std::string harm_of_spare(std::size_t) const;

    [[nodiscard]] std::span<const SurveyedWorkload> workloads() const { return workloads_; }
    [[nodiscard]] bool knows_cluster() const { return table_ != nullptr; }
    // These two have the positions of `facts` and `plan`.
    [[nodiscard]] const std::vector<SurveyedNode>& nodes() const { return nodes_; }
    [[nodiscard]] const std::vector<SurveyedPod>& pods() const { return pods_; }
    [[nodiscard]] const NodeFacts& facts() const { return facts_; }
    [[nodiscard]] const NodePlan& plan() const { return plan_; }

private:
    [[nodiscard]] std::size_t node_named(std::string name);
    void add_pod(GpuPod, SurveyedPod, std::string node, bool has_claims);
    void find_rivals_for_quotas();
    void find_preempting_class();
    void add_workload(std::size_t);
    void add_other_pods();
    void describe_nodes();
    void mark_spare_pods();

    std::span<const SurveyedWorkload> workloads_;
    ClusterTable* table_;
    TimePoint now_;
    std::unordered_map<std::string, std::size_t> positions_;  // of nodes
    std::vector<SurveyedNode> nodes_;
    std::vector<SurveyedPod> pods_;
    std::vector<bool> has_whole_gpus_;                      // by workload
    std::map<std::string_view, std::string_view> refused_;  // a model, by namespace
    std::string_view gated_;  // a pod that waits for admission; a queue's quota can span namespaces
    std::string preempting_;  // names the pods that could take the place of others
    NodeFacts facts_;
    NodePlan plan_;
};

}  // namespace dynaplan::cluster
