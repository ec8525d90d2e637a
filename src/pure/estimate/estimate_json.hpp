// The estimates of all models as JSON and as a page.
#pragma once

#include <span>
#include <string>

#include "estimate/estimate.hpp"
#include "wire/trace/history_scope.hpp"

namespace dynaplan::estimate {

[[nodiscard]] std::string estimate_json(std::span<const Estimate>, const EstimateSettings&,
                                        const wire::HistoryPeriod&);
// One file without scripts. `table` is shown above the charts, as it is.
[[nodiscard]] std::string estimate_page(std::span<const Estimate>, const std::string& table);

}  // namespace dynaplan::estimate
