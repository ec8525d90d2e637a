// A reserve for losses that recur. A loss uses it up, and its replacements refill it.
#pragma once

#include "plan/pipeline/claims/claim.hpp"

namespace dynaplan::plan::pipeline {

inline ReplicaClaim lost_replicas_claim(const Facts& facts, const Outlook&, const PlannerConfig&) {
    const RoleTick& tick = facts.tick;
    const Replicas lost = tick.restraint.lost;
    // An overload overstates the load, and the reserve would multiply that.
    const double load =
        std::min(facts.demand.load, static_cast<double>((tick.ready + lost).count()) * tick.ranks);
    return {.replicas = facts.with_loss_reserve(load) - lost, .reason = Reason::loss_reserve};
}

}  // namespace dynaplan::plan::pipeline
