// Finds the ready replicas that are about to be removed.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/units.hpp"
#include "wire/kube/graph_pools.hpp"
#include "wire/kube/pod_list.hpp"

namespace dynaplan::wire {

// A sign that the pods of a node will be removed.
struct NodeNotice {
    std::string text;   // such as "is cordoned"
    TimePoint since{};  // Unix time
};
using NodeNotices = std::map<std::string, std::vector<NodeNotice>, std::less<>>;  // by node; none is empty

// A notice that the node does not date keeps its time from `before`, or else begins now.
std::vector<NodeNotice> node_notices(std::string_view node, std::span<const NodeNotice> before,
                                     TimePoint unix_time);

// How long a node's notice counts. By then the replacements have started, and a drain would have begun.
Seconds notice_lifetime(Seconds startup);

struct Disruptions {
    Replicas replicas{};  // that the pool counts as ready
    std::optional<Obstacle> cause{};
    Replicas expired{};  // ready ones that have only older notices
    std::string expired_cause{};
};

// A node's notice counts if it began after `oldest`. The pods that a rolling update or a lower count
// terminates do not count.
Disruptions find_disruptions(const GraphPool&, bool rolling, std::span<const Pod>, const NodeNotices&,
                             TimePoint oldest);

}  // namespace dynaplan::wire
