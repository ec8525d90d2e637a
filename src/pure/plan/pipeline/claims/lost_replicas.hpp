// Spare replicas for losses that recur. A loss uses them up, and its replacements refill them.
#pragma once

#include "plan/pipeline/claims/claim.hpp"

namespace dynaplan::plan::pipeline {

inline ReplicaClaim lost_replicas_claim(const Facts& facts, const Outlook&, const PlannerConfig&) {
    return {.replicas = facts.with_loss_reserve(facts.demand.load) - facts.tick.restraint.lost,
            .reason = Reason::loss_reserve};
}

}  // namespace dynaplan::plan::pipeline
