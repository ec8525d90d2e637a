// One complete set of settings of a model, and what it takes to go from one set to another.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "app/config/annotations.hpp"
#include "app/config/config_deployments.hpp"

namespace dynaplan::app {

struct ModelVersion {
    LoadedConfig loaded;
    std::vector<ExclusivePlace> places{};
    std::optional<LabelledModel> labelled{};  // empty for an entry of the file
    std::string restriction{};                // why a labelled model may not be scaled; empty if it may

    // No pod has answered yet, so the model is only measured.
    [[nodiscard]] bool awaits_engine() const;
};
// A version never changes, so threads can share it.
using VersionPtr = std::shared_ptr<const ModelVersion>;

// `loaded` must be valid. Resolves its folders, which can block.
[[nodiscard]] VersionPtr make_version(LoadedConfig loaded, std::optional<LabelledModel> = {},
                                      std::string restriction = {});

// Whether both come from the same labelled workloads, as they were then. Either may be null.
[[nodiscard]] bool same_annotations(const VersionPtr&, const VersionPtr&);

// The names of the settings that differ, by what it takes to apply them. The shared budget is in none.
struct ChangedSettings {
    std::vector<std::string> while_running;
    std::vector<std::string> of_deployment;  // its planner must restart
    std::vector<std::string> of_process;
};
[[nodiscard]] ChangedSettings changed_settings(const LoadedConfig& before, const LoadedConfig& after);

// The settings of `edited`, with the changes that have made `in_force` out of `before`. A change gives way if
// the edit has its field, or conflicts with it.
[[nodiscard]] PlannerConfig with_changes_kept(const PlannerConfig& before, const PlannerConfig& in_force,
                                              PlannerConfig edited);

}  // namespace dynaplan::app
