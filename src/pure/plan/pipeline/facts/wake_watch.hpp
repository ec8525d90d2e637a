// Whether requests find a replica, and whether a request would bring a role back from zero.
#pragma once

#include <optional>

#include "plan/pipeline/demand/role_tick.hpp"
#include "plan/pipeline/measure/evidence.hpp"

namespace dynaplan::plan::pipeline {

struct WakeWatch {
    // Empty if no source says. `counts_requests`: a traffic source does.
    [[nodiscard]] std::optional<bool> can_wake(const RoleTick&, const Evidence&, bool counts_requests,
                                               const PlannerConfig&) const;
    // Call after each whole measuring interval.
    void await_source(Seconds elapsed, bool counts_requests, const PlannerConfig&);
    // Tells a tick, which has its counts, whether requests may be waiting for replicas.
    void describe(RoleTick&, const Evidence&, const PlannerConfig&);

    std::optional<TimePoint> empty_at;       // the last tick at which a role had no ready replica
    std::optional<TimePoint> stalled_since;  // requests go unserved, and ready engines get none
    double source_awaited_s = 0.0;           // without a count of requests, up to the patience
};

}  // namespace dynaplan::plan::pipeline
