// Compares the `deployments` of a configuration file with those that run, and decides which changes to take.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "app/config/config_load.hpp"

namespace dynaplan::app {

// The names of the settings that differ, by what it takes to apply them. The shared budget is in none.
struct ChangedSettings {
    std::vector<std::string> while_running;
    std::vector<std::string> of_deployment;  // its planner must restart
    std::vector<std::string> of_process;
};
[[nodiscard]] ChangedSettings changed_settings(const LoadedConfig& before, const LoadedConfig& after);

[[nodiscard]] const LoadedConfig* find_deployment(const std::vector<LoadedConfig>&, std::string_view name);

// Replaces the entry of the same name, or adds it.
[[nodiscard]] std::vector<LoadedConfig> with_entry(std::vector<LoadedConfig>, const LoadedConfig& entry);
void set_budget(std::vector<LoadedConfig>&, const DeploymentShare& from);

// Why `list` cannot run under the budget of `share`; empty if it can.
[[nodiscard]] std::string conflict_under(std::vector<LoadedConfig> list, const DeploymentShare& share);

using Refusals = std::map<std::string, std::string, std::less<>>;  // the cause, by deployment

struct AcceptedDeployments {
    std::vector<LoadedConfig> list;     // all with the same shared budget
    Refusals refused;                   // one that runs stays in `list` with its previous configuration
    std::vector<std::string> problems;  // of no single deployment
};
// Takes each entry of `file` that is valid and fits the others. A deployment that runs wins every conflict.
// If no entry is valid, nothing changes. All entries have a `share`; those of `running` have the budget in
// force.
[[nodiscard]] AcceptedDeployments accept_deployments(const std::vector<LoadedConfig>& running,
                                                     const std::vector<LoadedConfig>& file);

}  // namespace dynaplan::app
