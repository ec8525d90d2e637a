// Reads a Node for the signs that its pods will be removed.
#pragma once

#include <functional>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/units.hpp"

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

}  // namespace dynaplan::wire
