#include "runtime/pool_log.hpp"

#include <utility>

#include <fmt/format.h>

#include "core/plural.hpp"
#include "wire/base/pool_counts.hpp"

namespace dynaplan::runtime {

void PoolLog::update(RoleName name, const Stages& stages, bool advisory, TimePoint now,
                     std::vector<NewsLine>& lines) {
    PoolCounts advised;
    for (const PoolResult& pool : stages.pools) {
        update_availability(pool, now, lines);
        if (advisory) advised.push_back({pool.name, pool.replicas});
    }
    if (advisory && advised != advised_)
        lines.push_back({false, "advisory: would set " + wire::pools_text(advised, advised_)});
    advised_ = std::move(advised);

    const auto warn_once = [&](bool& logged, Replicas workers, std::string_view problem) {
        const bool present = workers > Replicas{0};
        if (std::exchange(logged, present) || !present) return;
        lines.push_back(
            {true, fmt::format("{}{} {}", name.prefix(), pluralized(workers.count(), "worker"), problem)});
    };
    warn_once(without_pool_, stages.without_pool,
              "in no pool, which the planner cannot scale; add the pool to the configuration, or stop them");
    warn_once(in_two_pools_, stages.in_two_pools,
              "in two pools, and counted in the first; make each pool select only its own workers");
}

void PoolLog::update_availability(const PoolResult& pool, TimePoint now, std::vector<NewsLine>& lines) {
    if (pool.unavailable_since) {
        if (!unavailable_since_.try_emplace(pool.name, *pool.unavailable_since).second) return;
        lines.push_back(
            {true, fmt::format("pool {} is unavailable: {} of {} ready; check its stock and pods", pool.name,
                               pool.ready.count(), pluralized(pool.replicas.count(), "replica"))});
    } else if (const auto ended = unavailable_since_.extract(pool.name)) {
        // The wait also ends when the pool is no longer wanted, which says nothing about its stock.
        lines.push_back(
            {false,
             fmt::format("no longer waiting for pool {}, after {:.0f} s; it is set to {}, with {} ready",
                         pool.name, (now - ended.mapped()).count(),
                         pluralized(pool.replicas.count(), "replica"), pool.ready.count())});
    }
}

}  // namespace dynaplan::runtime
