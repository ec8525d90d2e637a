#include "cluster/movable_nodes.hpp"

#include <algorithm>

namespace dynaplan::cluster {

namespace {

struct NodeUse {
    std::vector<const GpuPod*> pods;  // that stay
    Gpus needed{};
    Gpus room{};
    bool must_stay = false;
};

std::vector<NodeUse> uses_of(const NodeFacts& facts, const NodePlan& plan) {
    std::vector<NodeUse> uses(facts.nodes.size());
    // A workload that already lacks replicas cannot spare one for a move.
    std::vector<bool> is_short;
    for (const NodeWorkload& workload : facts.workloads)
        is_short.push_back(workload.wanted > workload.desired);
    for (std::size_t i = 0; i < facts.pods.size(); ++i) {
        const GpuPod& pod = facts.pods[i];
        if (pod.workload && plan.pods[i] == PodFate::stays && pod.turn < GpuPod::usual_turn)
            is_short[*pod.workload] = true;
    }
    for (std::size_t i = 0; i < facts.pods.size(); ++i) {
        const GpuPod& pod = facts.pods[i];
        if (!pod.node || (plan.pods[i] != PodFate::stays && !pod.is_stuck)) continue;
        NodeUse& use = uses[*pod.node];
        use.pods.push_back(&pod);
        use.needed = use.needed + pod.gpus;
        use.must_stay = use.must_stay || !pod.workload || pod.is_stuck || is_short[*pod.workload];
    }
    for (std::size_t i = 0; i < uses.size(); ++i) {
        NodeUse& use = uses[i];
        use.must_stay = use.must_stay || facts.nodes[i].is_paid_anyway || plan.awaited[i];
        const bool stays = use.must_stay || !use.pods.empty();
        if (stays && !plan.awaited[i]) use.room = facts.nodes[i].gpus - use.needed;
    }
    return uses;
}

// Takes room on the nodes of `order` for all pods of `node`, or for none.
bool move_pods(std::size_t node, const std::vector<std::size_t>& order, const NodeFacts& facts,
               std::vector<NodeUse>& uses) {
    std::vector<std::size_t> hosts;
    const std::vector<const GpuPod*>& pods = uses[node].pods;
    for (const GpuPod* pod : pods) {
        const std::size_t placement = facts.workloads[pod->workload.value()].placement;
        const auto host = std::find_if(order.rbegin(), order.rend(), [&](std::size_t i) {
            return i != node && uses[i].room >= pod->gpus && facts.nodes[i].admits(placement);
        });
        if (host == order.rend()) break;
        uses[*host].room = uses[*host].room - pod->gpus;
        hosts.push_back(*host);
    }
    const bool fit = hosts.size() == pods.size();
    for (std::size_t i = 0; i < hosts.size(); ++i) {
        NodeUse& host = uses[hosts[i]];
        host.must_stay = host.must_stay || fit;
        if (!fit) host.room = host.room + pods[i]->gpus;
    }
    return fit;
}

}  // namespace

std::vector<MovableNode> movable_nodes(const NodeFacts& facts, const NodePlan& plan) {
    std::vector<NodeUse> uses = uses_of(facts, plan);
    std::vector<std::size_t> order;
    for (std::size_t i = 0; i < uses.size(); ++i) {
        if (uses[i].room > Gpus{0}) order.push_back(i);
    }
    std::ranges::stable_sort(order, {}, [&](std::size_t i) { return uses[i].needed; });
    std::vector<MovableNode> movable;
    for (const std::size_t i : order) {
        NodeUse& use = uses[i];
        const bool has_few = use.needed + use.needed <= facts.nodes[i].gpus;
        if (use.must_stay || !has_few || !facts.nodes[i].is_settled || !move_pods(i, order, facts, uses))
            continue;
        use.room = Gpus{0};
        movable.push_back({i, use.needed});
    }
    return movable;
}

}  // namespace dynaplan::cluster
