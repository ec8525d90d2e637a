#include "global/caller.hpp"

#include <utility>

#include "core/text.hpp"

namespace dynaplan::global {

std::string_view to_string(RequestFault::Kind kind) {
    return kind == RequestFault::Kind::missing_environment ? "missing_environment" : "empty_target_replicas";
}

std::string_view to_string(Verdict verdict) {
    return enum_name(verdict, {"applied", "on_its_way", "rejected", "failed"});
}

std::string endpoint_name(std::string_view global_planner_namespace) {
    return std::string{global_planner_namespace} + ".GlobalPlanner.scale_request";
}

tl::expected<ScaleRequest, RequestFault> request_of(const Caller& caller, std::vector<PoolTarget> targets) {
    using Kind = RequestFault::Kind;
    if (targets.empty()) return tl::unexpected{RequestFault{Kind::empty_target_replicas, {}}};
    if (!caller.graph_name)
        return tl::unexpected{RequestFault{Kind::missing_environment, "DYN_PARENT_DGD_K8S_NAME"}};
    if (!caller.k8s_namespace)
        return tl::unexpected{RequestFault{Kind::missing_environment, "POD_NAMESPACE"}};
    ScaleRequest request;
    request.caller_namespace = caller.dynamo_namespace;
    request.graph = {*caller.k8s_namespace, *caller.graph_name};
    request.targets = std::move(targets);
    return request;
}

Verdict verdict_of(const std::optional<ScaleAnswer>& answer) {
    if (!answer) return Verdict::failed;
    switch (answer->status) {
        case ScaleStatus::success: return Verdict::applied;
        case ScaleStatus::scaling: return Verdict::on_its_way;
        case ScaleStatus::rejected: return Verdict::rejected;
        case ScaleStatus::error: break;
    }
    return Verdict::failed;
}

}  // namespace dynaplan::global
