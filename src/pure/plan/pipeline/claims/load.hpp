// The replicas for the forecast, for a breach of the engines, and for their backlog.
#pragma once

#include "plan/pipeline/claims/claim.hpp"

namespace dynaplan::plan::pipeline {

[[nodiscard]] ReplicaClaim load_claim(const Facts&, const Outlook&, const PlannerConfig&);

}  // namespace dynaplan::plan::pipeline
