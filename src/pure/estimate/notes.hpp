// The names and the sentences of an estimate.
#pragma once

#include <span>
#include <string>

#include "estimate/estimate.hpp"

namespace dynaplan::estimate {

// With the namespace, the cluster and the group, where they tell it from another model of this name.
[[nodiscard]] std::string label_of(const Estimate&, std::span<const Estimate> all);
// These two return a sentence without its full stop.
[[nodiscard]] std::string note_of(Doubt, const Estimate&);
// What was counted as its replicas. Empty if nothing was.
[[nodiscard]] std::string counted_text(const Estimate&);

}  // namespace dynaplan::estimate
