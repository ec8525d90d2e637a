// What a configuration scales on Kubernetes, in the connector's terms.
#pragma once

#include <vector>

#include "app/adapters/kube_start.hpp"
#include "app/config/config_app.hpp"
#include "connector/kube/pool_source.hpp"

namespace dynaplan::app {

// Of the pools, or else of the roles. Empty for a graph.
inline std::vector<connector::WorkloadName> workload_names(const AppConfig& c) {
    std::vector<connector::WorkloadName> names;
    for (const Role role : all_roles) {
        if (const auto& workload = c.kubernetes.workloads[role]) names.push_back({role, *workload});
    }
    for (std::size_t i = 0; i < c.pools.size(); ++i) {
        if (const auto& workload = c.pools[i].workload)
            names.push_back({c.planner.pools[i].role, *workload, c.pools[i].name});
    }
    return names;
}

// For wire::find_by_key().
inline std::string pool_key(const PoolPlace& pool) { return pool.component.value_or(pool.name); }

inline DeploymentRead with_graph(DeploymentRead read, const wire::WorkerGraph& graph) {
    if (read.facts) read.facts->graph = graph;
    return read;
}

}  // namespace dynaplan::app
