// A model that has lost most of its replicas gets what its last measured load needed.
#pragma once

#include "plan/pipeline/claims/claim.hpp"

namespace dynaplan::plan::pipeline {

inline ReplicaClaim last_load_claim(const Facts& facts, const Outlook&, const PlannerConfig&) {
    if (!facts.last_need) return {};
    return {.replicas = *facts.last_need, .reason = Reason::last_load_applied, .at_once = true};
}

}  // namespace dynaplan::plan::pipeline
