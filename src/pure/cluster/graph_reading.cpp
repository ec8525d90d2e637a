#include "cluster/graph_reading.hpp"

#include <optional>

#include "cluster/graph_cost.hpp"
#include "core/units.hpp"

namespace dynaplan::cluster {

namespace {

std::optional<Gpus> gpus_each(const wire::WorkerGraph& graph, const wire::GraphPool& pool, bool has_role) {
    if (const auto gpus = CostTracker{CostRules{}}.update(graph, pool).gpus) return gpus;
    const bool needs_gpus = has_role && !pool.role.empty() && pool.gpus_per_replica != 0;
    return pool.gpus || needs_gpus ? declared_gpus(pool) : Gpus{0};
}

}  // namespace

GraphReading reading_of(const GraphId& id, const wire::WorkerGraph& graph) {
    GraphReading reading{id, GraphState::known, {}, {}};
    for (const wire::GraphPool& pool : graph.pools) {
        std::optional<Role> role;
        for (const Role one : all_roles) {
            for (const wire::GraphPool* found : wire::find_pools(graph, one, "")) {
                if (found == &pool) role = one;
            }
        }
        reading.pools.push_back(
            {pool.name, role, Replicas{pool.replicas}, gpus_each(graph, pool, role.has_value())});
    }
    return reading;
}

}  // namespace dynaplan::cluster
