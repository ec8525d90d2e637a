// The rules that a disturbed run must keep, measured against its undisturbed twin.
#pragma once

#include <string>
#include <vector>

#include "run.hpp"

namespace dynaplan::unattended {

// Each rule that the run breaks, as "rule: what happened". A run that ended early is judged until then.
std::vector<std::string> broken_rules(const Deployment&, const Run&, const Run& twin);

// The same for the twin itself, which must meet the targets with about the replicas that its load needs.
std::vector<std::string> broken_rules_of_twin(const Deployment&, const Run& twin);

// Whether the last step has twice the replicas that the rules allow. Such a run only gets slower.
bool has_run_away(const Deployment&, const Run&, const Run& twin);

}  // namespace dynaplan::unattended
