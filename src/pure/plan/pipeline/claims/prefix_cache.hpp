// Replicas whose caches keep the hits, after fewer replicas have lost them. Lost replicas come back by
// themselves.
#pragma once

#include "plan/pipeline/claims/claim.hpp"

namespace dynaplan::plan::pipeline {

inline ReplicaClaim prefix_cache_claim(const Facts& facts, const Outlook&, const PlannerConfig&) {
    return {.replicas = facts.cache.replicas - facts.tick.restraint.lost, .reason = Reason::prefix_cache};
}

}  // namespace dynaplan::plan::pipeline
