#include "cluster/graph_state.hpp"

namespace dynaplan::cluster {

bool status_is_current(const wire::WorkerGraph& graph) {
    return !graph.generation || !graph.observed_generation || *graph.observed_generation >= *graph.generation;
}

bool is_ready(const wire::WorkerGraph& graph) { return graph.ready_condition && status_is_current(graph); }

bool is_stable(const wire::GraphPool& pool) {
    return pool.updated == pool.replicas && pool.serving == pool.replicas;
}

bool is_rolling(const wire::WorkerGraph& graph) {
    return graph.rollout == "Pending" || graph.rollout == "InProgress" || graph.rollout == "Failed";
}

bool is_rolling(const wire::WorkerGraph& graph, const wire::GraphPool& pool) {
    return is_rolling(graph) || pool.has_old_replicas || pool.updated < pool.serving;
}

std::vector<std::string> unstable_pools(const wire::WorkerGraph& graph) {
    std::vector<std::string> names;
    for (const wire::GraphPool& pool : graph.pools) {
        if (pool.kind != "planner" && !is_stable(pool)) names.push_back(pool.name);
    }
    return names;
}

RoleCounts counts_of(const wire::WorkerGraph& graph, Role role, std::string_view fallback_name) {
    const wire::GraphPool* pool = wire::find_pool(graph, role, fallback_name);
    if (pool == nullptr) return {Replicas{0}, Replicas{0}, is_rolling(graph)};
    const bool as_many_serve = pool->serving == pool->replicas;
    return {Replicas{pool->serving}, Replicas{pool->replicas},
            is_rolling(graph) || pool->has_old_replicas || (as_many_serve && !is_stable(*pool))};
}

}  // namespace dynaplan::cluster
