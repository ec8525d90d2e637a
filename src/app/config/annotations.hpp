// Turns labelled workloads into entries of `deployments`. Nothing here reads a file, a clock or the cluster.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "app/config/config_deployments.hpp"
#include "wire/kube/managed_workload.hpp"

namespace dynaplan::app {

// The workloads of one namespace that share a model name.
struct LabelledModel {
    std::string name;        // in the process: NAME in the planner's namespace, NAMESPACE_NAME elsewhere
    std::string local_name;  // in its namespace
    std::vector<wire::ManagedWorkload> workloads;  // not empty
    [[nodiscard]] const std::string& name_space() const { return workloads.front().name_space; }
    bool operator==(const LabelledModel&) const = default;
};
// The oldest first. `home` is the planner's namespace.
[[nodiscard]] std::vector<LabelledModel> models_of(std::vector<wire::ManagedWorkload>,
                                                   const std::string& home);

struct ModelEntry {
    DeploymentEntry entry;
    std::string restriction;  // why it is only measured or must stay advisory; empty if it may scale
    std::map<std::string, std::string> written_names;  // by setting, without the prefix
};
// `targets` has "ttft" and "itl" if the platform has set them. Fails with the first wrong annotation.
[[nodiscard]] Result<ModelEntry> entry_of_model(const LabelledModel&, const std::set<std::string>& targets);

// A problem or warning of the entry's configuration, with the names that the annotations use.
[[nodiscard]] std::string as_annotated(std::string message, const LabelledModel&, const ModelEntry&);

// A bound that a rollback has removed does not stay if the workload has it under its other name.
void drop_renamed_bounds(wire::ManagedWorkload&);

// Stands for any discovered model, so that the defaults are checked before there is one.
[[nodiscard]] DeploymentEntry defaults_entry();

struct AnnotationRow {
    std::string name;  // with the prefix
    std::string help;
};
[[nodiscard]] std::vector<AnnotationRow> annotation_rows();

}  // namespace dynaplan::app
