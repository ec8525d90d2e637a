// Checks a model before it starts, as `serve` does at its own start. This reads files and asks the API
// server, so it must not run on the loop's thread.
#pragma once

#include <string>
#include <vector>

#include "app/adapters/kube_start.hpp"
#include "app/models/desired_models.hpp"

namespace dynaplan::app {

struct CheckResult {
    std::string problem{};    // empty if the model can start
    bool is_mistake = false;  // the problem is in the settings or the workloads
    bool is_outage = false;   // the API server gave no answer that counts
    GraphFacts facts{};
    WorkloadGpus gpus{};
    std::string lease_denial{};
    std::vector<std::string> warnings{};
};
// It does not wait for an API server that fails.
[[nodiscard]] CheckResult check_model(const LoadedConfig&, const Environment&);

struct DroppedEntries {
    Refusals causes{};
    bool file_is_wrong = false;  // false if they only met an outage
};
// Before the loop runs: keeps the entries of `deployments` that can run, if there are any.
[[nodiscard]] DroppedEntries drop_invalid_entries(LoadedDeployments&, const Environment&);

}  // namespace dynaplan::app
