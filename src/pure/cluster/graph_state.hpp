// How far a DynamoGraphDeployment is with what is wanted of it (connectors specification 2.8 and 4, rules
// K-9, K-13, W-2): whether it may be scaled now, and the replicas of each pool and role. Any thread.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "cluster/graph_facts.hpp"
#include "core/role.hpp"
#include "core/units.hpp"
#include "wire/kube/graph_pools.hpp"

namespace dynaplan::cluster {

// The status describes the newest spec, or there are no generations to compare.
bool status_is_current(const wire::WorkerGraph&);
// Its condition `Ready` holds, and is about the newest generation where both numbers are there.
bool is_ready(const wire::WorkerGraph&);

// As many replicas as are wanted are of the current revision, and as many serve.
bool is_stable(const wire::GraphPool&);
// A rolling update is under way, or has failed: counts may look right, and are not.
bool is_rolling(const wire::WorkerGraph&);
// The graph is rolling, or replicas of an older revision still serve in this pool.
bool is_rolling(const wire::WorkerGraph&, const wire::GraphPool&);
// Pools that are not stable, the planner's own left out, since it need not wait for itself.
std::vector<std::string> unstable_pools(const wire::WorkerGraph&);

struct RoleCounts {
    Replicas ready{0};     // that serve; 0 where no pool is found
    Replicas expected{0};  // wanted
    bool rolling = false;  // a rolling update, or replicas of an older revision
    bool operator==(const RoleCounts&) const = default;
};
RoleCounts counts_of(const wire::WorkerGraph&, Role, std::string_view fallback_name);

}  // namespace dynaplan::cluster
