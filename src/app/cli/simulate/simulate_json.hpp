// A comparison for programs, and for the page that shows it.
#pragma once

#include <string>
#include <vector>

#include "app/cli/simulate/simulate_setup.hpp"
#include "app/cli/simulate/simulate_summary.hpp"

namespace dynaplan::app {

// One JSON object on one line: {"workload", "engines", "seeds", "length_s", "targets", "rows": [...]}.
std::string summary_json(const Simulation&, const RunOptions&, const Comparison&,
                         const std::vector<SummaryRow>&);

// A page that opens offline: load, replicas and latencies over time for the first seed, and every decision.
std::string simulation_page(const Simulation&, const RunOptions&, const Comparison&,
                            const std::vector<SummaryRow>&);

}  // namespace dynaplan::app
