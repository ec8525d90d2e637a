// The estimates of all models as JSON and as a page.
#pragma once

#include <span>
#include <string>

#include "estimate/estimate.hpp"
#include "wire/trace/history_scope.hpp"

namespace dynaplan::estimate {

// With the namespace and the cluster, where they tell it from another model of this name.
[[nodiscard]] std::string label_of(const Estimate&, std::span<const Estimate> all);
// A sentence without its full stop.
[[nodiscard]] std::string note_of(Doubt, const Estimate&);

[[nodiscard]] std::string estimate_json(std::span<const Estimate>, const EstimateSettings&,
                                        const wire::HistoryPeriod&);
// One file without scripts. `table` is shown above the charts, as it is.
[[nodiscard]] std::string estimate_page(std::span<const Estimate>, const std::string& table);

}  // namespace dynaplan::estimate
