#include "app/config/config_workloads.hpp"

#include <algorithm>
#include <cctype>
#include <map>
#include <string>

#include "app/config/config_pools.hpp"
#include "app/config/config_words.hpp"
#include "core/algorithm_choice.hpp"
#include "core/fields/pool_fields.hpp"
#include "core/text.hpp"

namespace dynaplan::app {

namespace {

bool is_object_name(std::string_view text) {
    return !text.empty() && text.front() != '.' && std::all_of(text.begin(), text.end(), [](unsigned char c) {
        return std::isalnum(c) != 0 || c == '-' || c == '.';
    });
}

// The same text for every common spelling of a workload's kind.
std::string canonical_workload(const std::string& workload) {
    std::string kind = ascii_lower(workload.substr(0, workload.find_first_of("./")));
    if (kind == "deploy") kind = "deployment";
    if (kind == "sts") kind = "statefulset";
    if (kind == "lws") kind = "leaderworkerset";
    if (kind.ends_with('s')) kind.pop_back();
    return kind + "/" + workload.substr(workload.find('/') + 1);
}

void check_workload(const AppConfig& config, const std::string& field, const std::string& workload,
                    std::vector<Problem>& problems) {
    const std::size_t slash = workload.find('/');
    if (slash == std::string::npos || !is_object_name(workload.substr(0, slash)) ||
        !is_object_name(workload.substr(slash + 1)))
        return problems.push_back(
            {field, "must be KIND/NAME, such as deployment/vllm, not \"" + excerpt(workload) + '"'});
    if (config.deployment.environment != DeployedBy::kubernetes)
        problems.push_back({field, "requires environment: kubernetes"});
}

void check_role_workload(const AppConfig& config, Role role, std::vector<Problem>& problems) {
    const std::string field = "kubernetes." + std::string{to_string(role)} + "_workload";
    const std::string mode{to_string(config.planner.mode)};
    const auto& workload = config.kubernetes.workloads[role];
    if (!config.pools.empty()) {
        if (workload)
            problems.push_back({field, "conflicts with pools; remove it, and give each pool a workload"});
    } else if (!has_role(config.planner.mode, role)) {
        if (workload)
            problems.push_back({field, "is not used in mode " + mode + "; remove it or change mode"});
    } else if (workload) {
        check_workload(config, field, *workload, problems);
    } else {
        const std::string hint =
            role == Role::prefill ? "; for engines that serve whole requests, set mode: agg" : "";
        problems.push_back({field, "is required in mode " + mode + hint});
    }
}

// Either all pools are workloads, or all are components of one graph.
void check_pool_workloads(const AppConfig& config, std::vector<Problem>& problems) {
    const bool workloads = scales_workloads(config);
    std::map<std::string, std::string> owners;
    for (const PoolPlace& pool : config.pools) {
        const std::string field = pool_setting_name(pool.name, "workload");
        if (workloads && pool.component)
            problems.push_back(
                {pool_setting_name(pool.name, "component"),
                 "cannot be mixed with workloads; give every pool a workload, or every pool a component"});
        if (pool.workload) {
            check_workload(config, field, *pool.workload, problems);
            const auto [owner, is_new] = owners.emplace(canonical_workload(*pool.workload), pool.name);
            if (!is_new)
                problems.push_back({field, excerpt(*pool.workload) + " already belongs to pool " +
                                               owner->second + "; give each pool its own workload"});
        } else if (!pool.component && config.deployment.environment == DeployedBy::kubernetes) {
            problems.push_back({field,
                                "is missing; with environment kubernetes, each pool needs a workload, "
                                "such as deployment/vllm, or the component of a graph"});
        }
    }
}

bool is_same_workload(const std::optional<std::string>& a, const std::optional<std::string>& b) {
    return a && b && canonical_workload(*a) == canonical_workload(*b);
}

void check_workload_targets(const AppConfig& config, std::vector<Problem>& problems) {
    for (const ScrapeEntry& entry : config.scrape.targets) {
        if (!entry.workload) continue;
        const auto pool = std::ranges::find(config.pools, entry.pool, &PoolPlace::name);
        const bool of_pool = pool != config.pools.end();
        if (is_same_workload(
                entry.workload,
                of_pool ? pool->workload : config.kubernetes.workloads[entry.role.value_or(Role::decode)]))
            continue;
        problems.push_back({of_pool ? pool_setting_name(pool->name, "scrape.targets") : "scrape.targets",
                            excerpt(*entry.workload) + " is not the workload of this " +
                                (of_pool ? "pool" : "model or role") + "; name that workload, or a service"});
    }
}

void check_discovered_namespaces(const AppConfig& config, std::vector<Problem>& problems) {
    const std::string field = "kubernetes.discover_namespaces";
    const std::vector<std::string>& names = config.kubernetes.discover_namespaces;
    for (const std::string& name : names) {
        if (name == "*" ? names.size() > 1 : !is_object_name(name))
            problems.push_back(
                {field, "must be a list of namespaces, or only \"*\"; remove \"" + excerpt(name) + '"'});
    }
}

}  // namespace

void add_workload_targets(AppConfig& config) {
    const bool has_source =
        !config.scrape.targets.empty() || !config.bus.endpoints.empty() || config.bus.broker ||
        config.bus.transport != Transport::zmq || config.bus.plane != Plane::engine ||
        config.discovery.backend != DiscoveryBackend::engines || config.scale_requests.enabled;
    if (!has_source && scales_workloads(config) && uses_pipeline(config.planner)) {
        for (const Role role : all_roles) {
            if (const auto& workload = config.kubernetes.workloads[role])
                config.scrape.targets.push_back({.role = role, .workload = workload});
        }
        for (PoolPlace& pool : config.pools) {
            if (pool.workload) pool.targets.push_back({.workload = pool.workload});
        }
        add_pool_targets(config);
    }
    for (ScrapeEntry& entry : config.scrape.targets) {
        if (entry.workload && !entry.role)
            entry.role = is_same_workload(entry.workload, config.kubernetes.workloads.prefill) ? Role::prefill
                                                                                               : Role::decode;
    }
}

std::vector<std::string> scaled_objects(const AppConfig& config) {
    std::vector<std::string> objects;
    if (config.deployment.environment != DeployedBy::kubernetes) return objects;
    const KubernetesConfig& kubernetes = config.kubernetes;
    const auto name_space = kubernetes.name_space ? kubernetes.name_space : config.deployment.pod_namespace;
    const std::string place = name_space ? " in the namespace " + *name_space : "";
    const auto graph = kubernetes.graph ? kubernetes.graph : config.deployment.graph_name;
    for (const PoolPlace& pool : config.pools) {
        if (pool.workload) objects.push_back(canonical_workload(*pool.workload) + place);
    }
    for (const Role role : all_roles) {
        if (const auto& workload = kubernetes.workloads[role]) {
            objects.push_back(canonical_workload(*workload) + place);
        } else if (graph && !scales_workloads(config) && has_role(config.planner.mode, role)) {
            objects.push_back("the " + std::string{to_string(role)} + " workers of the graph " + *graph +
                              place);
        }
    }
    return objects;
}

std::vector<Problem> workload_problems(const AppConfig& config) {
    const KubernetesConfig& kubernetes = config.kubernetes;
    std::vector<Problem> problems;
    check_discovered_namespaces(config, problems);
    if (std::ranges::count(kubernetes.gpu_resources, "") > 0)
        problems.push_back({"kubernetes.gpu_resources", "has an empty name; remove it"});
    if (!kubernetes.gpu_resources.empty() && config.deployment.environment != DeployedBy::kubernetes &&
        kubernetes.discover_namespaces.empty())
        problems.push_back({"kubernetes.gpu_resources", "requires environment: kubernetes; remove it"});
    check_pool_workloads(config, problems);
    check_workload_targets(config, problems);
    if (!config.pools.empty() && !kubernetes.shrink_when_not_ready.value_or(true))
        problems.push_back(
            {"kubernetes.shrink_when_not_ready",
             "must not be false with pools, which cancel replicas that do not come; remove it"});
    if (kubernetes.grove_scale_to_zero && (config.deployment.environment != DeployedBy::kubernetes ||
                                           config.planner.preset != Preset::dynaplan))
        problems.push_back({"kubernetes.grove_scale_to_zero",
                            "requires environment: kubernetes and preset: dynaplan; remove it"});
    for (const auto& [field, is_set] :
         {std::pair{"kubernetes.pod_deletion_cost", kubernetes.pod_deletion_cost == true},
          {"kubernetes.watch_nodes", kubernetes.watch_nodes},
          {"kubernetes.whole_nodes", kubernetes.whole_nodes}}) {
        if (is_set && config.deployment.environment != DeployedBy::kubernetes)
            problems.push_back({field, "requires environment: kubernetes; remove it"});
    }
    if (!scales_workloads(config)) return problems;
    for (const Role role : all_roles) check_role_workload(config, role, problems);
    const std::string graph_only = "applies only to a DynamoGraphDeployment; remove it to scale a workload";
    if (kubernetes.graph) problems.push_back({"kubernetes.graph", graph_only});
    if (kubernetes.grove_scale_to_zero) problems.push_back({"kubernetes.grove_scale_to_zero", graph_only});
    if (kubernetes.api_version != GraphVersion::automatic)
        problems.push_back({"kubernetes.api_version", graph_only});
    if (kubernetes.discovery_mode != WorkerUnit::pod &&
        config.discovery.backend != DiscoveryBackend::kubernetes)
        problems.push_back({"kubernetes.discovery_mode", "requires discovery.backend kubernetes"});
    return problems;
}

}  // namespace dynaplan::app
