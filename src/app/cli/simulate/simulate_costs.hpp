// What the period costs beside other ways to scale, and a mix of pools beside each pool alone.
#pragma once

#include <nlohmann/json_fwd.hpp>

#include <string>

#include "app/cli/simulate/simulate_setup.hpp"

namespace dynaplan::app {

// Adds `costs` to the summary. `rows` have a name, an attainment and a cost, the configuration's own first.
void add_period_costs(nlohmann::ordered_json& summary, nlohmann::ordered_json rows, const Simulation&,
                      const Comparison&);

// The same as a table.
std::string period_costs_text(const nlohmann::ordered_json& summary);

// Adds `pools` to the summary, and `cost_per_hour` to its rows, which are those of the contestants.
void add_pool_costs(nlohmann::ordered_json& summary, const Simulation&, const Comparison&);

// The same as tables.
std::string pool_costs_text(const nlohmann::ordered_json& summary);

}  // namespace dynaplan::app
