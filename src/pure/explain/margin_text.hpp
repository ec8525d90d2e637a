// What a forecast adds to the expected load, in words: the margin and the minimum, and how they were chosen.
#pragma once

#include <string>

#include "core/stages.hpp"

namespace dynaplan::explain {

// Continues the sentence on the forecast: ", with a margin of 0.7".
[[nodiscard]] std::string margin_clauses(const Stages&);
// Continues the sentence on the capacity. Only decisions without a tuning name their gain.
[[nodiscard]] std::string gain_clause(const Stages&);
// The tuning and its backtest, with a leading space. Empty without one.
[[nodiscard]] std::string tuning_sentences(const Stages&);
// What the measured attainment has changed in the tuning. Likewise with a leading space, or empty.
[[nodiscard]] std::string correction_sentences(const Stages&);
// While the tuning holds replicas for bursts: why, and until when. Likewise with a leading space, or empty.
[[nodiscard]] std::string reserve_sentences(const Stages&);
// The same while an operator's period is left out of the tuning.
[[nodiscard]] std::string left_out_sentence(const Stages&);
// While past bursts keep replicas, a sentence with a leading space on the setting that frees them.
[[nodiscard]] std::string margin_advice(const Stages&);

}  // namespace dynaplan::explain
