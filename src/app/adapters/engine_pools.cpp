#include "app/adapters/engine_pools.hpp"

#include <algorithm>

namespace dynaplan::app {
namespace {

bool is_only_pool(const AppConfig& config, std::size_t index) {
    const auto& pools = config.planner.pools;
    return std::ranges::count(pools, pools[index].role, &PoolConfig::role) == 1;
}

// Empty if the pool's engines can be told from those of other pools.
std::string missing_source(const AppConfig& c, const PoolPlace& pool) {
    if (!c.scrape.targets.empty())
        return pool.targets.empty() ? "give it scrape.targets that name its engines" : "";
    switch (c.discovery.backend) {
        case DiscoveryBackend::engines: return "give it scrape.targets, or set discovery.backend";
        case DiscoveryBackend::static_list: {
            const auto names_it = [&pool](const auto& listed) { return listed.pool == pool.name; };
            const bool listed = std::ranges::any_of(c.discovery.workers, names_it) ||
                                std::ranges::any_of(c.bus.endpoints, names_it);
            return listed ? "" : "set pool on its entries in discovery.workers or bus.endpoints";
        }
        case DiscoveryBackend::kubernetes:
            return pool.component || pool.workload ? "" : "give it the component of its graph";
        case DiscoveryBackend::file:
        case DiscoveryBackend::etcd: break;
    }
    if (!pools_register_apart(c))
        return "discovery through etcd or files does not show a worker's pod; use discovery.backend "
               "kubernetes";
    return pool.component ? "" : "give it the component under which its workers register";
}

}  // namespace

void PoolLimits::take(Event& event) {
    auto* joined = std::get_if<EngineJoined>(&event.body);
    for (std::size_t i = 0; joined != nullptr && i < config_.pools.size(); ++i) {
        const PoolPlace& pool = config_.pools[i];
        if (joined->pool.empty() && config_.planner.pools[i].role == joined->role && is_only_pool(config_, i))
            joined->pool = pool.name;
        if (joined->pool != pool.name) continue;
        for (const auto limit : {&Capabilities::max_num_seqs, &Capabilities::max_num_batched_tokens}) {
            if (!(joined->capabilities.*limit)) joined->capabilities.*limit = pool.capabilities.*limit;
        }
    }
    next_.take(event);
}

bool pools_register_apart(const AppConfig& c) {
    return (c.discovery.backend == DiscoveryBackend::etcd || c.discovery.backend == DiscoveryBackend::file) &&
           c.deployment.environment != DeployedBy::kubernetes;
}

std::map<std::string, std::string> component_pools(const AppConfig& config) {
    std::map<std::string, std::string> pools;
    for (std::size_t i = 0; i < config.pools.size(); ++i) {
        const auto& component = config.pools[i].component;
        if (component && !is_only_pool(config, i))
            pools.emplace(component->substr(0, component->find('/')), config.pools[i].name);
    }
    return pools;
}

std::map<std::string, std::string> workload_pools(const AppConfig& config) {
    std::map<std::string, std::string> pools;
    for (const PoolPlace& pool : config.pools) {
        if (pool.workload) pools.emplace(pool.workload->substr(pool.workload->find('/') + 1), pool.name);
    }
    return pools;
}

std::vector<std::string> engine_pool_problems(const AppConfig& config) {
    std::vector<std::string> problems;
    for (std::size_t i = 0; i < config.pools.size(); ++i) {
        const std::string remedy = is_only_pool(config, i) ? "" : missing_source(config, config.pools[i]);
        if (!remedy.empty())
            problems.push_back("pools." + config.pools[i].name +
                               ": its engines cannot be told from those of other pools; " + remedy);
    }
    return problems;
}

}  // namespace dynaplan::app
