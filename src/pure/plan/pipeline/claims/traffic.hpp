// The replicas for the requests that a traffic reading has counted, where the engines do not show their work.
#pragma once

#include "plan/pipeline/claims/claim.hpp"

namespace dynaplan::plan::pipeline {

inline ReplicaClaim traffic_claim(const Facts& facts, const Outlook&, const PlannerConfig& config) {
    return {.replicas = facts.demand.traffic.floor.value_or(Replicas{0}),
            .reason = config.enable_load_scaling ? Reason::floor_applied : Reason::scale,
            .from_traffic = true};
}

}  // namespace dynaplan::plan::pipeline
