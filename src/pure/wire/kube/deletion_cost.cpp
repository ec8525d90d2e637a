#include "wire/kube/deletion_cost.hpp"

#include <algorithm>

#include "wire/base/json_at_path.hpp"

namespace dynaplan::wire {

namespace {

using nlohmann::json;

KubeCall deletion_cost_patch(const std::string& name_space, const std::string& pod,
                             const std::optional<std::string>& cost) {
    json patch;
    for (const char* key : {deletion_cost_key, own_deletion_cost_key})
        patch["metadata"]["annotations"][key] = cost ? json(*cost) : json();
    return {"PATCH",
            "/api/v1/namespaces/" + path_segment(name_space) + "/pods/" + path_segment(pod),
            "application/merge-patch+json",
            patch.dump(),
            "patch",
            "pods"};
}

}  // namespace

DeletionCostPlan plan_deletion_costs(const std::string& name_space, std::span<const Pod> pods,
                                     const NodeNotices& nodes, const std::vector<std::string>& remove) {
    DeletionCostPlan plan{{}, remove};
    for (const Pod& pod : pods) {
        if (!pod.terminating && pod.deletion_cost && pod.deletion_cost != pod.own_deletion_cost) continue;
        std::erase(plan.skipped, pod.name);
        if (pod.terminating) continue;
        std::optional<std::string> wanted;
        if (const auto found = std::ranges::find(remove, pod.name); found != remove.end())
            wanted = std::to_string(found - remove.end());
        if (nodes.contains(pod.node)) wanted = std::to_string(-std::ssize(remove) - 1);
        if (wanted != pod.deletion_cost)
            plan.patches.push_back(deletion_cost_patch(name_space, pod.name, wanted));
    }
    return plan;
}

}  // namespace dynaplan::wire
