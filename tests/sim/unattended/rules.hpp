// The rules that a disturbed run must keep, measured against its undisturbed twin.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "run.hpp"

namespace dynaplan::unattended {

// Each rule that the run breaks, as "rule: what happened". A run that ended early is judged until then.
std::vector<std::string> broken_rules(const Deployment&, const Run&, const Run& twin);

// The mean count that an undisturbed role may have for a steady load.
double most_replicas_for(double load);

// The first decision that a safety limit changed, as a broken rule. A twin must have none.
std::optional<std::string> first_safety_limit(const Run& twin);

// The broken rules of a twin with any load: its state stays sound, and no safety limit acts.
std::vector<std::string> broken_rules_of_any_twin(const Run& twin);

// Those, and the twin must meet the targets with about the replicas that its load needs.
std::vector<std::string> broken_rules_of_twin(const Deployment&, const Run& twin);

// Whether the last step has twice the replicas that the rules allow. Such a run only gets slower.
bool has_run_away(const Deployment&, const Run&, const Run& twin);

}  // namespace dynaplan::unattended
