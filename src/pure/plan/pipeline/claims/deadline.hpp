// The replicas that finish the backlogs of batch work by their deadlines.
#pragma once

#include "plan/pipeline/claims/claim.hpp"

namespace dynaplan::plan::pipeline {

inline ReplicaClaim deadline_claim(const Facts& facts, const Outlook&, const PlannerConfig&) {
    return {.replicas = facts.deadline.replicas, .reason = Reason::batch_deadline};
}

}  // namespace dynaplan::plan::pipeline
