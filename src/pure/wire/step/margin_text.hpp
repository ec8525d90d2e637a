// What a forecast adds to the expected load, in words: the margin and the floor for bursts.
#pragma once

#include <string>

#include "core/stages.hpp"

namespace dynaplan::wire {

// Continues the sentence on the forecast:
// ", with a margin of 0.7 (the gain times a mean forecast error of 10%)".
[[nodiscard]] std::string margin_clauses(const DemandResult&);
// Continues the sentence on the capacity. Empty without a gain.
[[nodiscard]] std::string gain_clause(const Stages&);
// While past rises or bursts keep replicas, a sentence with a leading space on the setting that frees them.
[[nodiscard]] std::string margin_advice(const Stages&);

}  // namespace dynaplan::wire
