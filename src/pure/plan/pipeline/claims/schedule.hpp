// The replicas that the schedule asks for, early enough for them to start.
#pragma once

#include "plan/pipeline/claims/claim.hpp"

namespace dynaplan::plan::pipeline {

[[nodiscard]] ReplicaClaim schedule_claim(const Facts&, const Outlook&, const PlannerConfig&);

}  // namespace dynaplan::plan::pipeline
