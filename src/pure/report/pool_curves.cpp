#include "report/pool_curves.hpp"

#include <algorithm>
#include <chrono>

namespace dynaplan::report {

std::optional<double> cost_per_hour(const PoolResult& pool) {
    return pool.price ? std::optional{*pool.price * static_cast<double>(pool.ready.count())} : std::nullopt;
}

void PoolCurveTable::take(const DiagnosticsReport& report, TimePoint at) {
    for (const Role role : all_roles) {
        const std::optional<RoleWhy>& why = report.why.role[role];
        if (!why || !why->stages) continue;
        for (const PoolResult& pool : why->stages->pools) take(role, pool, at);
    }
}

void PoolCurveTable::take(Role role, const PoolResult& result, TimePoint at) {
    constexpr std::size_t max_kept = 2 * PoolConfig::max_pools;  // a restart may replace all of them
    auto pool =
        std::ranges::find_if(pools_, [&](const PoolCurves& p) { return p.latest.name == result.name; });
    if (pool == pools_.end()) {
        if (pools_.size() >= max_kept) return;
        pool = pools_.insert(pool, {role, result, at, Curve{settings_}, Curve{settings_}});
    }
    // What was ready at the last tick was so until this one, unless the run has a gap there.
    const double hours = std::max(0.0, (at - pool->latest_at) / std::chrono::hours{1});
    pool->replica_hours += pool->ready.at(at).value_or(0.0) * hours;
    if (const auto rate = pool->cost_per_hour.at(at)) pool->cost = pool->cost.value_or(0.0) + *rate * hours;
    pool->ready.add(at, static_cast<double>(result.ready.count()));
    pool->cost_per_hour.add(at, cost_per_hour(result));
    pool->role = role;
    pool->latest = result;
    pool->latest_at = at;
}

}  // namespace dynaplan::report
