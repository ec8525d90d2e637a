// The names and the sentences of an estimate.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "estimate/estimate.hpp"

namespace dynaplan::estimate {

// With the namespace, the cluster and the group, where they tell it from another model of this name.
[[nodiscard]] std::string label_of(const Estimate&, std::span<const Estimate> all);
// The likely saving with its range, such as "about 30% (7% to 39%)". Empty without an estimate.
[[nodiscard]] std::string saving_text(const Estimate&);
// The doubts that make the confidence low or medium, and "wide_range" if the range of the saving does.
[[nodiscard]] std::vector<std::string_view> confidence_causes(const Estimate&);
// Sentences without their full stop. The first are those of the doubts, in their order.
[[nodiscard]] std::vector<std::string> notes_of(const Estimate&);
// What was counted as its replicas, as such a sentence. Empty if nothing was.
[[nodiscard]] std::string counted_text(const Estimate&);

}  // namespace dynaplan::estimate
