// A request wakes a role that has no replica.
#pragma once

#include "plan/pipeline/claims/claim.hpp"

namespace dynaplan::plan::pipeline {

inline ReplicaClaim wake_claim(const Facts& facts, const Outlook&, const PlannerConfig& config) {
    const RoleTick& tick = facts.tick;
    const bool unheard = tick.restraint.ready_unknown && config.minimum(tick.role) > Replicas{0};
    if (tick.counted_replicas + tick.disrupted > Replicas{0} || !facts.demand.traffic.arrivals || unheard)
        return {};
    return {.replicas = Replicas{1}, .reason = Reason::scale_from_zero, .gives_reason = true};
}

}  // namespace dynaplan::plan::pipeline
