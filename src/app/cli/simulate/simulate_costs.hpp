// What a mix of pools costs, beside each pool alone.
#pragma once

#include <nlohmann/json_fwd.hpp>

#include <string>

#include "app/cli/simulate/simulate_setup.hpp"

namespace dynaplan::app {

// Adds `pools` to the summary, and `cost_per_hour` to its rows, which are those of the contestants.
void add_pool_costs(nlohmann::ordered_json& summary, const Simulation&, const Comparison&);

// The same as tables.
std::string pool_costs_text(const nlohmann::ordered_json& summary);

}  // namespace dynaplan::app
