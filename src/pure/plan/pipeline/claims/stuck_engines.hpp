// Stuck engines may only have lost their clients. The role keeps a working replica once a deadline or a
// request says otherwise.
#pragma once

#include "plan/pipeline/claims/claim.hpp"

namespace dynaplan::plan::pipeline {

inline ReplicaClaim stuck_engines_claim(const Facts& facts, const Outlook&, const PlannerConfig&) {
    const RoleTick& tick = facts.tick;
    if (tick.stuck == Replicas{0} || (tick.fleet.stalled_since && !facts.demand.traffic.arrivals)) return {};
    return {Replicas{1}, Reason::engines_stuck};
}

}  // namespace dynaplan::plan::pipeline
