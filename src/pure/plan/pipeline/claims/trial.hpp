// The replicas that show whether a symptom can be cured. Late requests that may be about to start a trial
// keep the ready ones.
#pragma once

#include "plan/pipeline/claims/claim.hpp"

namespace dynaplan::plan::pipeline {

inline ReplicaClaim trial_claim(const Facts& facts, const Outlook&, const PlannerConfig&) {
    const Growth& growth = facts.growth;
    if (!growth.symptom) return {growth.at_least, Reason::scale_down_refused_consolidation};
    const Reason reason = growth.at_least > facts.tick.counted_replicas ? order_reason(*growth.symptom)
                          : growth.at_least > facts.tick.ready          ? Reason::scaling_in_progress
                                                                        : Reason::no_change;
    return {.replicas = growth.at_least, .reason = reason, .on_trial = true};
}

}  // namespace dynaplan::plan::pipeline
