// The replicas that finish the backlogs of batch work by their deadlines, or at once on prepaid GPUs.
#pragma once

#include "plan/pipeline/claims/claim.hpp"

namespace dynaplan::plan::pipeline {

inline ReplicaClaim deadline_claim(const Facts& facts, const Outlook&, const PlannerConfig&) {
    if (facts.deadline.prepaid > facts.deadline.replicas)
        return {.replicas = facts.deadline.prepaid, .reason = Reason::batch_prepaid};
    return {.replicas = facts.deadline.replicas, .reason = Reason::batch_deadline};
}

}  // namespace dynaplan::plan::pipeline
