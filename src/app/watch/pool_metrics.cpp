#include "app/watch/pool_metrics.hpp"

#include <string_view>
#include <utility>
#include <vector>

#include "report/pool_curves.hpp"
#include "wire/base/json_units.hpp"

namespace dynaplan::app {

void add_pool_metrics(observe::Exposition& out, const std::optional<DiagnosticsReport>& report) {
    std::vector<std::pair<std::string_view, const Stages*>> roles;
    std::vector<std::pair<std::string_view, const PoolResult*>> pools;
    for (const Role role : all_roles) {
        if (!report) break;
        const std::optional<RoleWhy>& why = report->why.role[role];
        if (!why || !why->stages || why->stages->pools.empty()) continue;
        roles.emplace_back(to_string(role), &*why->stages);
        for (const PoolResult& pool : why->stages->pools) pools.emplace_back(to_string(role), &pool);
    }
    out.gauge("dynaplan_pool_replicas", "Replicas of each pool, by state.");
    for (const auto& [role, pool] : pools) {
        for (const auto& [state, n] : {std::pair{"desired", pool->replicas},
                                       {"ready", pool->ready},
                                       {"unavailable", pool->unavailable}})
            out.sample(static_cast<double>(n.count()),
                       {{"role", role}, {"pool", pool->name}, {"state", state}});
    }
    out.gauge("dynaplan_pool_reason", "1 for the reason of each pool's count.");
    for (const auto& [role, pool] : pools)
        out.sample(1, {{"role", role}, {"pool", pool->name}, {"reason", to_string(pool->reason)}});

    const auto by_pool = [&](std::string_view name, std::string_view help, const auto& value_of) {
        out.gauge(name, help);
        for (const auto& [role, pool] : pools) {
            if (const std::optional<double> value = value_of(*pool))
                out.sample(*value, {{"role", role}, {"pool", pool->name}});
        }
    };
    by_pool("dynaplan_pool_price", "Configured price of one replica for an hour.",
            [](const PoolResult& p) { return p.price; });
    by_pool("dynaplan_pool_cost_per_hour", "Price of the ready replicas for an hour.", report::cost_per_hour);
    by_pool("dynaplan_pool_capacity_requests_per_second", "Measured capacity of one replica.",
            [](const PoolResult& p) { return p.replica_rps; });
    by_pool("dynaplan_pool_price_per_million_tokens",
            "Price of a million input and output tokens, at capacity.",
            [](const PoolResult& p) { return p.price_per_million_tokens; });
    by_pool("dynaplan_pool_startup_seconds", "Measured start-up time of a replica.",
            [](const PoolResult& p) { return wire::count_of(p.startup); });
    by_pool("dynaplan_pool_losses_per_day", "Measured rate at which the pool loses replicas.",
            [](const PoolResult& p) { return p.losses_per_day; });
    by_pool("dynaplan_pool_unavailable_since_timestamp_seconds",
            "Unix time since which the pool's replicas do not come.", [](const PoolResult& p) {
                return p.unavailable_since ? std::optional{seconds_of(*p.unavailable_since)} : std::nullopt;
            });

    out.gauge("dynaplan_misassigned_workers", "Workers that belong to no pool or to two.");
    for (const auto& [role, stages] : roles) {
        for (const auto& [cause, n] :
             {std::pair{"no_pool", stages->without_pool}, {"two_pools", stages->in_two_pools}})
            out.sample(static_cast<double>(n.count()), {{"role", role}, {"reason", cause}});
    }
}

}  // namespace dynaplan::app
