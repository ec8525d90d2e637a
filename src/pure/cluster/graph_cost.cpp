#include "cluster/graph_cost.hpp"

#include <algorithm>
#include <string>

#include "cluster/graph_state.hpp"
#include "core/text.hpp"

namespace dynaplan::cluster {

namespace {

using Count = std::optional<std::int64_t>;

constexpr std::int64_t count_max = 1'000'000;  // keeps products far from overflow

Count parse_count(const std::optional<std::string>& text) {
    const Count count = text ? parse_exact<std::int64_t>(*text) : std::nullopt;
    return count >= 0 && count <= count_max ? count : std::nullopt;
}

Count positive(Count count) { return count > 0 && count <= count_max ? count : std::nullopt; }

std::optional<Gpus> positive_gpus(Count count) {
    const Count valid = positive(count);
    return valid ? std::optional{Gpus{*valid}} : std::nullopt;
}

template <class T>
std::optional<T> first_of(const std::optional<T>& preferred, const std::optional<T>& fallback) {
    return preferred ? preferred : fallback;
}

PoolCost first_of(const PoolCost& preferred, const PoolCost& fallback) {
    return {first_of(preferred.engine_gpus, fallback.engine_gpus), first_of(preferred.gpus, fallback.gpus),
            first_of(preferred.watts, fallback.watts)};
}

PoolCost larger_of(const PoolCost& a, const PoolCost& b) {
    return {std::max(a.engine_gpus, b.engine_gpus), std::max(a.gpus, b.gpus), std::max(a.watts, b.watts)};
}

Count watts_of(Count per_gpu, std::optional<Gpus> gpus) {
    return per_gpu && gpus ? Count{*per_gpu * gpus->count()} : std::nullopt;
}

}  // namespace

std::optional<Gpus> declared_gpus(const wire::GraphPool& pool) {
    const Count leader = pool.follower_gpus && !pool.gpus ? Count{0} : parse_count(pool.gpus);
    const Count follower = pool.follower_gpus ? parse_count(pool.follower_gpus) : leader;
    if (!leader || !follower || !positive(pool.nodes)) return std::nullopt;
    return Gpus{*leader + *follower * (pool.nodes - 1)};
}

PoolCost CostTracker::update(const wire::WorkerGraph& graph, const wire::GraphPool& pool) {
    const auto all_nodes = positive_gpus(declared_gpus(pool).value_or(Gpus{0}).count());
    const auto counted = rules_.count_nodes ? all_nodes : positive_gpus(parse_count(pool.gpus));
    const auto reported = positive_gpus(pool.gpus_per_replica);
    const auto powered = first_of(first_of(reported, all_nodes), first_of(cost_.gpus, rules_.configured));
    const Count annotated = positive(parse_count(pool.power_annotation));
    const Count cap = first_of(positive(pool.gpu_power_limit), annotated);

    const PoolCost spec{counted, counted, watts_of(first_of(annotated, cap), first_of(all_nodes, powered))};
    const PoolCost status{first_of(positive_gpus(pool.gpus_per_engine), first_of(counted, reported)),
                          reported, watts_of(cap, powered)};
    PoolCost now = first_of(status, spec);
    const bool current = status_is_current(graph);
    if (current) observed_spec_ = spec;
    if (spec != observed_spec_) now = larger_of(now, spec);
    cost_ = current && !is_rolling(graph, pool) ? first_of(now, cost_) : larger_of(now, cost_);
    return cost_;
}

}  // namespace dynaplan::cluster
