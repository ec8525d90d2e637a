#include "wire/kube/graph_names.hpp"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "wire/kube/kube_api.hpp"

namespace dynaplan::wire {

namespace {

std::string workload_prefix(const WorkerGraph& graph, const GraphPool& pool) {
    return without_dots(object_of_pool(graph.name, pool.name));
}

// "-HASH" of a workload named GRAPH-POOL-HASH, which may have a further suffix. Empty without a hash.
std::string hash_suffix(const WorkerGraph& graph, const GraphPool& pool, const std::string& workload) {
    constexpr std::size_t hash_length = 8;
    std::string name = without_dots(workload);
    if (const std::string prefix = workload_prefix(graph, pool); name.starts_with(prefix))
        name.erase(0, prefix.size());
    for (std::size_t dash = name.rfind('-'); dash != std::string::npos; dash = name.rfind('-')) {
        const std::string part = name.substr(dash + 1);
        const bool hex = part.find_first_not_of("0123456789abcdef") == std::string::npos;
        if ((hex && part.size() == hash_length) || part == graph.worker_hash) return '-' + part;
        name.erase(dash);
    }
    return {};
}

// Only Deployments and LeaderWorkerSets get a workload for each generation.
std::vector<std::string> generation_suffixes(const WorkerGraph& graph) {
    std::vector<std::string> suffixes;
    for (const GraphPool& pool : graph.pools) {
        const bool hashed = pool.component_kind == "Deployment" || pool.component_kind == "LeaderWorkerSet";
        if (!is_worker_class(pool) || !hashed) continue;
        for (const std::string& workload : pool.component_names)
            suffixes.push_back(hash_suffix(graph, pool, workload));
    }
    return suffixes;
}

std::string without_suffix(const std::string& name, const std::vector<std::string>& suffixes) {
    for (const std::string& suffix : suffixes) {
        if (!suffix.empty() && name.ends_with(suffix)) return name.substr(0, name.size() - suffix.size());
    }
    return name;
}

}  // namespace

std::string without_dots(std::string name) {
    std::ranges::replace(name, '.', '-');
    return name;
}

std::vector<std::string> worker_namespaces(const WorkerGraph& graph, std::string_view base) {
    const auto current = worker_namespace(graph, base);
    if (!current) return {};
    std::vector<std::string> names{*current};
    const auto add = [&names](std::string name) {
        if (!name.empty() && std::ranges::count(names, name) == 0) names.push_back(std::move(name));
    };
    const std::vector<std::string> suffixes = generation_suffixes(graph);
    std::vector<std::string> known = suffixes;
    if (graph.worker_hash) known.push_back('-' + *graph.worker_hash);
    const std::string stem = without_suffix(*current, known);
    for (const std::string& suffix : suffixes) add(stem + suffix);
    for (const GraphPool& pool : graph.pools) {
        if (is_worker_class(pool) && pool.runtime_namespace) add(*pool.runtime_namespace);
    }
    return names;
}

std::vector<std::string> other_planner_pools(const WorkerGraph& graph, std::string_view own_pod) {
    const auto owns = [own_pod](const std::string& workload) { return own_pod.starts_with(workload + '-'); };
    std::vector<std::string> names;
    for (const GraphPool& pool : graph.pools) {
        if (pool.kind != "planner" || pool.replicas == 0) continue;
        if (!owns(workload_prefix(graph, pool)) && std::ranges::none_of(pool.component_names, owns))
            names.push_back(pool.name);
    }
    return names;
}

}  // namespace dynaplan::wire
