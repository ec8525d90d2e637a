// Whether an annotation pauses the scaling of a graph, or of a set of workloads.
#pragma once

#include <optional>
#include <string>

#include "core/units.hpp"
#include "wire/kube/graph_pools.hpp"

namespace dynaplan::wire {

struct Pause {
    std::string message;  // one sentence
    bool unreadable = false;
    bool operator==(const Pause&) const = default;
};

// The value is `true`, `false`, or the time at which the pause ends. Any other value pauses too.
std::optional<Pause> find_pause(const WorkerGraph&, TimePoint unix_time);

}  // namespace dynaplan::wire
