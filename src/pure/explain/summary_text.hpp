// The two lines that follow the conclusion in a short explanation.
#pragma once

#include <string>
#include <vector>

#include "core/effect.hpp"

namespace dynaplan::explain {

// The demand, then the fleet and its results. `slo_attainment` is in percent. The classic policy has no
// stages to leave out, and gets all its lines.
[[nodiscard]] std::vector<std::string> summary_lines(Role, const DiagnosticsReport&, double slo_attainment);

}  // namespace dynaplan::explain
