#include "app/config/config_workloads.hpp"

#include <algorithm>
#include <cctype>
#include <string>

#include "app/config/config_words.hpp"
#include "core/text.hpp"

namespace dynaplan::app {

namespace {

bool is_object_name(std::string_view text) {
    return !text.empty() && text.front() != '.' && std::all_of(text.begin(), text.end(), [](unsigned char c) {
        return std::isalnum(c) != 0 || c == '-' || c == '.';
    });
}

bool names_a_deployment(const std::string& workload) {
    const std::string kind = ascii_lower(workload.substr(0, workload.find_first_of("./")));
    return kind == "deploy" || kind == "deployment" || kind == "deployments";
}

void check_workload(const AppConfig& config, Role role, std::vector<Problem>& problems) {
    const std::string field = "kubernetes." + std::string{to_string(role)} + "_workload";
    const std::string mode{to_string(config.planner.mode)};
    const auto& workload = config.kubernetes.workloads[role];
    if (!has_role(config.planner.mode, role)) {
        if (workload)
            problems.push_back({field, "is not used in mode " + mode + "; remove it or change mode"});
        return;
    }
    if (!workload) {
        const std::string hint =
            role == Role::prefill ? "; for engines that serve whole requests, set mode: agg" : "";
        return problems.push_back({field, "is required in mode " + mode + hint});
    }
    const std::size_t slash = workload->find('/');
    if (slash == std::string::npos || !is_object_name(workload->substr(0, slash)) ||
        !is_object_name(workload->substr(slash + 1)))
        return problems.push_back(
            {field, "must be KIND/NAME, such as deployment/vllm, not \"" + printable(*workload) + '"'});
    if (config.deployment.environment != DeployedBy::kubernetes)
        problems.push_back({field, "requires environment: kubernetes"});
    if (config.kubernetes.pod_deletion_cost && !names_a_deployment(*workload))
        problems.push_back({"kubernetes.pod_deletion_cost",
                            "applies only to Deployments, not to " + *workload + "; remove it"});
}

}  // namespace

std::vector<Problem> workload_problems(const AppConfig& config) {
    const KubernetesConfig& kubernetes = config.kubernetes;
    std::vector<Problem> problems;
    if (!scales_workloads(config)) {
        if (kubernetes.pod_deletion_cost)
            problems.push_back(
                {"kubernetes.pod_deletion_cost",
                 "requires a Deployment in kubernetes.decode_workload or kubernetes.prefill_workload"});
        return problems;
    }
    for (const Role role : all_roles) check_workload(config, role, problems);
    const std::string graph_only = "applies only to a DynamoGraphDeployment; remove it to scale a workload";
    if (kubernetes.graph) problems.push_back({"kubernetes.graph", graph_only});
    if (kubernetes.api_version != GraphVersion::automatic)
        problems.push_back({"kubernetes.api_version", graph_only});
    if (kubernetes.discovery_mode != WorkerUnit::pod &&
        config.discovery.backend != DiscoveryBackend::kubernetes)
        problems.push_back({"kubernetes.discovery_mode", "requires discovery.backend kubernetes"});
    return problems;
}

}  // namespace dynaplan::app
