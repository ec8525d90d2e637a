// Finds the ready replicas that are about to be removed.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "core/units.hpp"
#include "wire/kube/graph_pools.hpp"
#include "wire/replicas/pod_list.hpp"

namespace dynaplan::wire {

// What shows that the pods of a node will be removed, such as "is cordoned". Empty if nothing does.
std::string node_notice(std::string_view node);

using NodeNotices = std::map<std::string, std::string, std::less<>>;  // by node

struct Disruptions {
    Replicas replicas{};  // that the pool's status counts as ready
    std::optional<Obstacle> cause{};
};

// The pods that a rolling update or a lower count terminates do not count.
Disruptions find_disruptions(const GraphPool&, bool rolling, std::span<const Pod>, const NodeNotices&);

}  // namespace dynaplan::wire
