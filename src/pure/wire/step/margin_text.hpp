// What a forecast adds to the expected load, in words: the margin and the floor for bursts.
#pragma once

#include <string>

#include "core/stages.hpp"

namespace dynaplan::wire {

// Continues the sentence on the forecast: ", with a margin of 1.5 (0.5 for drift, 1 after missed rises)".
[[nodiscard]] std::string margin_clauses(const DemandResult&);
// While past rises or bursts keep replicas, a sentence with a leading space on the setting that frees them.
[[nodiscard]] std::string margin_advice(const Stages&);

}  // namespace dynaplan::wire
