// How the sources of engines tell each engine's pool.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "app/config/config_app.hpp"
#include "port/event_sink.hpp"

namespace dynaplan::app {

// Passes events on. An engine that joins gets the batch limits of its pool, unless it has its own.
class PoolLimits final : public port::EventSink {
public:
    PoolLimits(const AppConfig& config, port::EventSink& next) : config_{config}, next_{next} {}
    void take(Event&) override;

private:
    const AppConfig& config_;
    port::EventSink& next_;
};

// Whether a pool's component is the one under which its workers register. The keys in etcd and in files
// have only that, and not the component of a graph.
bool pools_register_apart(const AppConfig&);

// The names of pools by their component, and by the name of their workload.
std::map<std::string, std::string> component_pools(const AppConfig&);
std::map<std::string, std::string> workload_pools(const AppConfig&);

// Why the sources cannot tell the engines of a role's pools apart.
std::vector<std::string> engine_pool_problems(const AppConfig&);

}  // namespace dynaplan::app
