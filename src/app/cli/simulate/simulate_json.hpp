// The result of a comparison as JSON. The text and the page are rendered from it.
#pragma once

#include <string>

#include "app/cli/simulate/simulate_setup.hpp"

namespace dynaplan::app {

// One JSON object on one line. Its `rows` are means over the seeds: the policies in the order given, then the
// baselines.
std::string summary_json(const Simulation&, const RunOptions&, const Comparison&);

// A page that opens offline: load, replicas and latencies over time for the first seed, and every decision.
std::string simulation_page(const std::string& summary, const Comparison&);

}  // namespace dynaplan::app
