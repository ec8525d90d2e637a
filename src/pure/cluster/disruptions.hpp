// Finds the ready replicas that are about to be removed.
#pragma once

#include <optional>
#include <span>
#include <string>

#include "core/units.hpp"
#include "wire/kube/graph_pools.hpp"
#include "wire/kube/node_notices.hpp"
#include "wire/kube/pod_list.hpp"

namespace dynaplan::cluster {

// How long a node's notice counts once nothing is being replaced. By then, a drain would have begun.
Seconds notice_lifetime(Seconds startup);

struct Disruptions {
    Replicas replicas{};  // that the pool counts as ready
    std::optional<wire::Obstacle> cause{};
    Replicas expired{};  // ready ones that have only older notices
    std::string expired_cause{};
};

// A node's notice counts if it began after `oldest`. The pods that a rolling update or a lower count
// terminates do not count.
Disruptions find_disruptions(const wire::GraphPool&, bool rolling, std::span<const wire::Pod>,
                             const wire::NodeNotices&, TimePoint oldest);

}  // namespace dynaplan::cluster
