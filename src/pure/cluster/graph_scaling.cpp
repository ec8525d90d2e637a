#include "cluster/graph_scaling.hpp"

#include <algorithm>
#include <utility>

#include "core/assert.hpp"

namespace dynaplan::cluster {

GraphResult<std::vector<PoolChange>> changes_for(const wire::WorkerGraph& graph,
                                                 std::span<const GraphTarget> targets) {
    if (targets.empty()) return tl::unexpected{GraphProblem{GraphFault::no_targets, {}, {}, {}}};
    PerRole<bool> named{false, false};
    for (const GraphTarget& target : targets) {
        if (named[target.role] || target.replicas < Replicas{0})
            return tl::unexpected{GraphProblem{GraphFault::target_invalid, target.role, {}, {}}};
        named[target.role] = target.pool == nullptr;
    }
    std::vector<PoolChange> changes;
    for (const GraphTarget& target : targets) {
        const auto pool =
            target.pool != nullptr ? target.pool : pool_of(graph, target.role, target.fallback_name);
        if (!pool) return tl::unexpected{pool.error()};
        const wire::GraphPool& found = **pool;
        if (found.replicas == target.replicas.count()) continue;
        changes.push_back({target.role, found.name,
                           graph.components ? std::optional{found.place} : std::nullopt,
                           Replicas{found.replicas}, target.replicas, found.scale});
    }
    std::stable_partition(changes.begin(), changes.end(), [](const PoolChange& c) { return c.to < c.from; });
    return changes;
}

GraphScaling::GraphScaling(wire::GraphAddress graph, std::vector<PoolChange> changes)
    : graph_{std::move(graph)}, changes_{std::move(changes)} {
    if (changes_.empty()) state_ = State::done;
}

wire::KubeCall GraphScaling::call() const {
    DYNAPLAN_ASSERT(state_ == State::writing);
    const PoolChange& next = changes_[applied_];
    if (next.scale) {
        wire::KubeCall patch =
            wire::scale_adapter(graph_, next.pool, next.to);  // every scale subresource takes this body
        patch.path = next.scale->path;
        patch.resource = next.scale->resource;
        return patch;
    }
    if (!no_adapter_) return wire::scale_adapter(graph_, next.pool, next.to);
    return wire::scale_graph(graph_, next.pool, next.place, next.to);
}

void GraphScaling::answered(unsigned status) {
    DYNAPLAN_ASSERT(state_ == State::writing);
    constexpr unsigned not_found = 404;
    constexpr unsigned conflict = 409;
    constexpr unsigned unprocessable = 422;  // also of a JSON patch whose test fails
    if (status / 100 == 2) {
        no_adapter_ = false;
        if (++applied_ == changes_.size()) state_ = State::done;
    } else if (status == not_found && !no_adapter_ && !changes_[applied_].scale) {
        no_adapter_ = true;
    } else if (status == conflict || (status == unprocessable && no_adapter_ && changes_[applied_].place)) {
        state_ = State::stale;
    } else {
        state_ = State::failed;
    }
}

}  // namespace dynaplan::cluster
