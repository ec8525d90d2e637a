#include "wire/kube/node_notices.hpp"

#include <algorithm>
#include <array>
#include <optional>

#include "wire/base/date_time.hpp"
#include "wire/base/json_at_path.hpp"

namespace dynaplan::wire {

namespace {

// DeletionCandidateOfClusterAutoscaler and AWS's rebalance recommendation only say that a node might go.
constexpr std::array<std::string_view, 9> removal_taints{
    "karpenter.sh/disrupted",
    "karpenter.sh/disruption",  // before Karpenter 1.0
    "ToBeDeletedByClusterAutoscaler",
    "cloud.google.com/impending-node-termination",
    "aws-node-termination-handler/spot-itn",
    "aws-node-termination-handler/asg-lifecycle-termination",
    "aws-node-termination-handler/scheduled-maintenance",
    "node.cloudprovider.kubernetes.io/shutdown",
    "node.kubernetes.io/out-of-service"};

}  // namespace

std::vector<NodeNotice> node_notices(std::string_view node, std::span<const NodeNotice> before,
                                     TimePoint unix_time) {
    std::vector<NodeNotice> notices;
    const auto add = [&](const std::string& text, const std::optional<std::string>& stated) {
        const auto known = std::ranges::find(before, text, &NodeNotice::text);
        const TimePoint seen = known != before.end() ? known->since : unix_time;
        notices.push_back({text, std::min(seen, read_date_time(stated.value_or("")).value_or(seen))});
    };
    const nlohmann::json object = json_of(node);
    std::optional<std::string> cordoned_at;
    for (const nlohmann::json& taint : items_at(object, {"spec", "taints"})) {
        const std::string key = text_at(taint, {"key"}).value_or("");
        if (std::ranges::count(removal_taints, key) > 0)
            add("has the taint " + key, text_at(taint, {"timeAdded"}));
        if (key == "node.kubernetes.io/unschedulable") cordoned_at = text_at(taint, {"timeAdded"});
    }
    if (const auto deleted_at = text_at(object, {"metadata", "deletionTimestamp"}))
        add("is being deleted", deleted_at);
    if (value_at(object, {"spec", "unschedulable"}) == nlohmann::json(true)) add("is cordoned", cordoned_at);
    return notices;
}

}  // namespace dynaplan::wire
