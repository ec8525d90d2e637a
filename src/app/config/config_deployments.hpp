// `deployments:` in the configuration: several deployments in one process, under one budget of GPUs.
//
// Each entry is a configuration of its own: what stands at the top holds for all, what an entry says
// overrides it. At the top `max_gpu_budget` and `min_gpu_budget` are of all together; in an entry
// `max_gpu_budget` is that deployment's own maximum.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "app/config/config_gather.hpp"
#include "app/config/config_load.hpp"

namespace dynaplan::app {

struct DeploymentEntry {
    std::string name;
    double weight = 1.0;
    Document own;  // what it overrides
};

// A document without what only a process with several deployments has, and that on its own.
struct SplitDocument {
    Document common;
    std::vector<DeploymentEntry> entries;  // empty: `deployments` is not there
    std::int64_t least_gpus = -1;          // min_gpu_budget; taken only where there are entries
    budget::Quotas quotas;
};
[[nodiscard]] SplitDocument split_document(Document, std::vector<PlacedProblem>&);

// Adds what the entry overrides.
void gather_entry(const DeploymentEntry&, bool allow_unknown, Gathered&);
// Folders that the deployment did not choose itself get its name, so that no two write to one place, and its
// journal an equal part of the room for journals.
void give_own_places(const DeploymentShare&, const Gathered& own, AppConfig&);

// What the file says about discovered models.
struct ModelDefaults {
    SplitDocument common;  // without entries
    LoadedConfig loaded;   // as for a model without annotations
    [[nodiscard]] DeploymentShare share() const { return loaded.share.value_or(DeploymentShare{}); }
};
// Loads the entry as if it were the only one in `common`. The file of the request is not read.
[[nodiscard]] LoadedConfig load_discovered(ConfigRequest, SplitDocument common, const DeploymentEntry&);
// Loads the named entry of the document. The file of the request is not read.
[[nodiscard]] LoadedConfig load_listed(ConfigRequest, const SplitDocument&, const std::string& name);

// Everything that `serve` runs.
struct LoadedDeployments {
    std::vector<LoadedConfig> list;  // one without a name where the configuration has no `deployments`
    std::vector<std::string> problems;
    std::vector<std::string> warnings;
    std::optional<ModelDefaults> defaults{};  // only if models are discovered; `list` may then be empty
    SplitDocument document{};                 // from which `list` was loaded
    [[nodiscard]] bool ok() const { return problems.empty(); }
    [[nodiscard]] bool several() const {
        return defaults || (!list.empty() && list.front().share.has_value());
    }
    // Has the settings of the whole process.
    [[nodiscard]] const LoadedConfig& first() const {
        return list.empty() && defaults ? defaults->loaded : list.front();
    }
};
[[nodiscard]] LoadedDeployments load_deployments(const ConfigRequest&);

// A store, a folder or a workload that only one deployment may write to.
struct ExclusivePlace {
    std::string key;       // the same for every spelling
    std::string conflict;  // completes "A and B would both "
    bool is_workload = false;
    bool operator==(const ExclusivePlace&) const = default;
};
[[nodiscard]] std::vector<ExclusivePlace> places_of(const LoadedConfig&);
[[nodiscard]] std::string place_conflict(const std::string& holder, const std::string& other,
                                         const ExclusivePlace&);

// What a valid deployment needs among others.
struct DeploymentNeeds {
    const LoadedConfig& loaded;
    const std::vector<ExclusivePlace>& places;
    std::int64_t minimum_gpus = 0;
};
// Why they cannot run together under the budget of the share.
[[nodiscard]] std::vector<std::string> deployment_conflicts(const std::vector<DeploymentNeeds>&,
                                                            const DeploymentShare&);
// The same under the budget of the first. `list` is not empty.
[[nodiscard]] std::vector<std::string> deployment_conflicts(const std::vector<LoadedConfig>& list);
// Empty without `deployments`.
[[nodiscard]] std::string name_of(const LoadedConfig&);
// Whether a setting applies to the whole process.
[[nodiscard]] bool of_process(std::string_view path);

// The GPUs that a deployment's minimums need.
[[nodiscard]] std::int64_t minimum_gpus(const LoadedConfig&);
using WorkloadGpus = decltype(LoadedConfig::workload_gpus);
[[nodiscard]] std::int64_t minimum_gpus(const LoadedConfig&, const WorkloadGpus& instead);
// Whether the configuration gives the GPUs of every replica of a role of the mode.
[[nodiscard]] bool knows_gpus(const PlannerConfig&, Role);

}  // namespace dynaplan::app
