#include "cluster/pod_choice.hpp"

#include <algorithm>
#include <set>

#include "cluster/node_plan.hpp"
#include "cluster/removal_order.hpp"
#include "core/text.hpp"

namespace dynaplan::cluster {

namespace {

bool has_cost_of_others(const wire::Pod& pod) {
    return pod.deletion_cost && pod.deletion_cost != pod.own_deletion_cost;
}

// A positive cost only protects its pod, so ours still rank the others.
bool is_protected(const wire::Pod& pod) {
    return has_cost_of_others(pod) &&
           parse_exact<std::int32_t>(pod.deletion_cost.value_or("")).value_or(0) > 0;
}

}  // namespace

PodChoice choice_among(const wire::GraphPool& pool, std::span<const wire::Pod> pods) {
    if (has_indexed_pods(pool)) return PodChoice::by_index;
    std::set<std::string_view> replica_sets;
    for (const wire::Pod& pod : pods) {
        if (pod.terminating) continue;
        if (pod.owners.empty() || !pod.owners.front().starts_with("ReplicaSet/"))
            return PodChoice::other_controller;
        if (has_cost_of_others(pod) && !is_protected(pod)) return PodChoice::other_costs;
        if (pod.must_spread) return PodChoice::spread;
        replica_sets.insert(pod.owners.front());
    }
    return replica_sets.size() > 1 ? PodChoice::updating : PodChoice::by_cost;
}

std::string_view loss_of(PodChoice choice) {
    switch (choice) {
        case PodChoice::by_index: return "its workload removes the pod with the highest index";
        case PodChoice::other_costs:
            return "somebody else sets controller.kubernetes.io/pod-deletion-cost on its pods";
        case PodChoice::spread: return "its pods have a strict topology spread constraint";
        case PodChoice::other_controller: return "its controller ignores deletion costs";
        case PodChoice::forbidden: return "the Role does not allow patch on pods";
        case PodChoice::turned_off: return "kubernetes.pod_deletion_cost is false";
        case PodChoice::pods_unknown: return "its pods cannot be read";
        default: return {};
    }
}

// Before it compares costs, a ReplicaSet takes the pods that have no node, that do not run, and that are not
// ready, in this order.
std::int64_t turn_of(const wire::Pod& pod, PodChoice choice, bool is_urgent) {
    if (choice == PodChoice::by_index) return -pod.index.value_or(0);
    constexpr std::int64_t state_step = 3;  // leaves room for urgent and protected pods
    const std::int64_t state = pod.node.empty() ? 3 : pod.is_pending ? 2 : pod.ready ? 0 : 1;
    return GpuPod::usual_turn - state_step * state + (is_protected(pod) ? 1 : is_urgent ? -1 : 0);
}

}  // namespace dynaplan::cluster
