// Detects that a latency breach is spreading over a role, from a sample of its engines. The FPM that
// completes the breach triggers a tick, so the bus should not hold it back for the next poll.
#pragma once

#include <optional>

#include "plan/planner.hpp"

namespace dynaplan::runtime {

class BreachOnset {
public:
    // True while most engines of a role are in breach and few were a moment ago. A lasting overload is no
    // onset, and neither is a fleet that runs near its targets.
    bool observe(const plan::Planner&, TimePoint now);

private:
    PerRole<std::optional<TimePoint>> calm_at_;
};

}  // namespace dynaplan::runtime
