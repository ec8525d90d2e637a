#include "core/pools.hpp"

#include <algorithm>

#include "core/text.hpp"

namespace dynaplan {

double minimum_gpus_of(std::vector<PoolConfig> pools, Role role, Replicas minimum, Gpus usual) {
    std::erase_if(pools, [role](const PoolConfig& pool) { return pool.role != role; });
    if (pools.empty()) pools.emplace_back();  // no pools is one pool
    const auto each = [usual](const PoolConfig& pool) {
        return static_cast<double>(pool.gpus.value_or(usual.count()));
    };
    std::ranges::sort(pools, {}, each);
    auto rest = static_cast<double>(minimum.count());
    for (const PoolConfig& pool : pools) rest -= static_cast<double>(pool.min_replicas);
    double gpus = 0.0;
    for (const PoolConfig& pool : pools) {
        const auto least = static_cast<double>(pool.min_replicas);
        const double more =
            std::max(0.0, std::min(rest, static_cast<double>(pool.max_replicas.value_or(INT64_MAX)) - least));
        gpus += (least + more) * each(pool);
        rest -= more;
    }
    return gpus;
}

std::optional<Replicas> count_of(const PoolCounts& counts, std::string_view name) {
    const auto found = std::ranges::find(counts, name, &PoolCount::name);
    return found == counts.end() ? std::nullopt : std::optional{found->replicas};
}

std::string_view to_string(PoolReason reason) {
    return enum_name(reason,
                     {"cheapest", "not_needed", "fallback", "unavailable", "leaving", "bridge", "loss_cover",
                      "loss_limit", "probe", "minimum", "maximum", "budget", "too_slow"});
}

}  // namespace dynaplan
