#include "wire/kube/deletion_cost.hpp"

#include <algorithm>

#include "wire/base/json_at_path.hpp"

namespace dynaplan::wire {

namespace {

using nlohmann::json;

constexpr const char* deletion_cost_key = "controller.kubernetes.io/pod-deletion-cost";
// A copy of the cost that we set. It tells our costs from those of others, also after a restart.
constexpr const char* own_deletion_cost_key = "dynaplan/pod-deletion-cost";

// Selectors can overlap. A Deployment names its ReplicaSets after itself and the template hash.
bool belongs_to_deployment(const json& pod, const std::string& deployment) {
    const json& owners = value_at(pod, {"metadata", "ownerReferences"});
    const auto hash = text_at(pod, {"metadata", "labels", "pod-template-hash"});
    if (!hash) return false;
    const std::string replica_set = deployment + '-' + *hash;
    return std::any_of(owners.begin(), owners.end(), [&](const json& owner) {
        return text_at(owner, {"kind"}) == "ReplicaSet" && text_at(owner, {"name"}) == replica_set;
    });
}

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

DeletionCostPlan plan_deletion_costs(const WorkloadAddress& deployment, std::string_view pod_list,
                                     const std::vector<std::string>& remove) {
    DeletionCostPlan plan{{}, remove};
    const json list = json_of(pod_list);
    for (const json& pod : value_at(list, {"items"})) {
        const auto name = text_at(pod, {"metadata", "name"});
        if (!name || !belongs_to_deployment(pod, deployment.name)) continue;
        if (text_at(pod, {"metadata", "deletionTimestamp"})) {
            std::erase(plan.skipped, *name);
            continue;
        }
        const auto cost = text_at(pod, {"metadata", "annotations", deletion_cost_key});
        if (cost && cost != text_at(pod, {"metadata", "annotations", own_deletion_cost_key})) continue;
        std::optional<std::string> wanted;
        if (const auto found = std::find(remove.begin(), remove.end(), *name); found != remove.end())
            wanted = std::to_string(found - remove.end());
        std::erase(plan.skipped, *name);
        if (wanted != cost) plan.patches.push_back(deletion_cost_patch(deployment.name_space, *name, wanted));
    }
    return plan;
}

}  // namespace dynaplan::wire
