// What one replica of a pool costs in GPUs and watts, by the graph's status and spec.
#pragma once

#include <cstdint>
#include <optional>

#include "core/units.hpp"
#include "wire/kube/graph_pools.hpp"

namespace dynaplan::cluster {

// The GPUs that the spec requests for all pods of one replica. Empty if they are missing or invalid.
std::optional<Gpus> declared_gpus(const wire::GraphPool&);

struct CostRules {
    bool count_nodes = true;           // false: a GPU count from the spec is that of one pod
    std::optional<Gpus> configured{};  // for the watts, when the graph gives no GPU count
};

// Each value is positive, or empty when unknown.
struct PoolCost {
    std::optional<Gpus> engine_gpus{};  // for performance models
    std::optional<Gpus> gpus{};         // for budgets
    std::optional<std::int64_t> watts{};
    bool operator==(const PoolCost&) const = default;
};

// Follows one pool over successive reads of its graph. The status takes precedence over the spec. A cost
// rises as soon as either shows it, and falls only when the status is current and the old replicas are gone.
class CostTracker {
public:
    explicit CostTracker(CostRules rules) : rules_{rules} {}

    PoolCost update(const wire::WorkerGraph&, const wire::GraphPool&);

private:
    CostRules rules_;
    PoolCost cost_;
    PoolCost observed_spec_;  // the spec's cost when the status was last current
};

}  // namespace dynaplan::cluster
