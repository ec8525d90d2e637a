// What a running planner's fleet holds, costs and serves now.
#pragma once

#include <functional>
#include <optional>
#include <span>
#include <string>

#include "app/config/config_app.hpp"
#include "app/usage/gpu_price.hpp"
#include "cluster/pod_table.hpp"
#include "ledger/usage.hpp"
#include "runtime/service.hpp"

namespace dynaplan::app {

// What the pods of a pool, or of a role without pools, hold. Empty if they are unknown.
using Holdings = std::function<std::optional<cluster::Holding>(Role, const std::string& pool)>;

// The type of the GPUs of the same. Empty if it is unknown.
using GpuTypeOf = std::function<std::string(Role, const std::string& pool)>;

using GpusOnNodesOf = std::function<GpusOnNodes(Role, const std::string& pool)>;

// Those that only the plan of the nodes keeps. A standby has its own count of the leader's.
[[nodiscard]] Replicas spare_replicas(const runtime::Service&, Role);

// Pods count while they have a node. Where they are unknown, replicas count from their order until they are
// gone, unless they cannot start. Empty while the size of the fleet is unknown, unless requests are rejected.
// `restored_at` is when the planner went on from a stored state, if it did.
[[nodiscard]] std::optional<ledger::Rates> rates_of(const runtime::Service&, const PriceConfig&,
                                                    const Holdings&, std::span<const PoolPlace> = {},
                                                    const GpuTypeOf& = {},
                                                    std::optional<TimePoint> restored_at = {},
                                                    const GpusOnNodesOf& = {});

}  // namespace dynaplan::app
