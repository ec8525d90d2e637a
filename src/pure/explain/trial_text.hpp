// Symptoms, trials and baselines in words. The explanation, the dashboard and the log share them.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "core/stages.hpp"

namespace dynaplan::explain {

// "rejections", "the queue"
[[nodiscard]] std::string_view symptom_noun(Symptom);
// "2% of the requests are rejected"
[[nodiscard]] std::string symptom_clause(Symptom, double level);
// "2% of the requests are rejected, so 3 replicas above the need are on trial"
[[nodiscard]] std::string trial_clause(const TrialResult&);
// "Trial: " and that clause.
[[nodiscard]] std::string trial_sentence(const TrialResult&);
// "a replica serves only 60% of its modelled capacity"
[[nodiscard]] std::string learned_limit_clause(double share);
// Says that scaling does not help, and names the likely limit. With `now`, it has the time of the next trial.
[[nodiscard]] std::string baseline_finding(const BaselineResult&, std::optional<TimePoint> now,
                                           const DemandResult& = {});
[[nodiscard]] std::optional<std::string> long_prompts_finding(const DemandResult&);
// The short form for all baselines of a role, with a leading space. Empty if there is none.
[[nodiscard]] std::string baselines_conclusion(std::span<const BaselineResult>, std::optional<TimePoint> now);

}  // namespace dynaplan::explain
