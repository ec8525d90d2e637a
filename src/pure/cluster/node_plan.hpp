// Decides which pods go, so that whole nodes become empty. There are two rules:
//
// 1. A scale-down removes the pods of the emptiest node that can become empty, counting all workloads.
// 2. A replica that is no longer needed stays while its node must stay. Such a spare replica goes when its
//    node can become empty, or when another pod needs its GPUs.
//
// Nodes, pods, workloads and placements are named by their positions.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "core/event.hpp"

namespace dynaplan::cluster {

struct GpuNode {
    Gpus gpus{};                  // 0 if it takes no new pods, or if its size is unknown
    std::vector<bool> refuses{};  // by placement; it admits those beyond the end
    bool is_settled = false;      // no pod has come or gone lately
    bool is_paid_anyway = false;  // emptying it saves nothing

    [[nodiscard]] bool admits(std::size_t placement) const {
        return gpus > Gpus{0} && (placement >= refuses.size() || !refuses[placement]);
    }
};

struct GpuPod {
    static constexpr std::int64_t usual_turn = 0;

    std::optional<std::size_t> workload;  // empty if no plan can remove it
    std::optional<std::size_t> node;      // empty while it waits for one
    Gpus gpus{};
    bool terminating = false;
    std::int64_t turn = usual_turn;  // its workload removes a lower turn first, whatever the node
    std::size_t placement = 0;       // stands for its selectors and tolerations
    bool is_overdue = false;  // the scheduler has had time to place it, and names a resource that it lacks
    TimePoint created_at{};
    bool is_stuck = false;  // it terminates, but its GPUs may never become free
};

// Each of its replicas is one pod.
struct NodeWorkload {
    Replicas desired{};
    Replicas needed{};  // the rest of `desired` is spare
    Replicas wanted{};  // more than `desired` if it waits to order replicas
    Gpus each{};
    std::size_t placement = 0;
    bool keeps_spare = false;
};

struct NodeFacts {
    std::vector<GpuNode> nodes;
    std::vector<GpuPod> pods;  // among equals, an earlier one is removed first
    std::vector<NodeWorkload> workloads;
};

enum class PodFate : std::uint8_t { stays, spare, goes };

struct WorkloadPlan {
    NodeTerms terms;
    std::vector<std::size_t> removals;  // the most urgent first
};

struct NodePlan {
    std::vector<WorkloadPlan> workloads;
    std::vector<PodFate> pods;
    std::vector<bool> awaited;  // by node: its GPUs are set aside for a pod that is to come
};

[[nodiscard]] NodePlan plan_nodes(const NodeFacts&);

}  // namespace dynaplan::cluster
