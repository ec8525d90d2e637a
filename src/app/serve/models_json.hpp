// What a process with several deployments says of all its known models, also of those that do not run. The
// loop's thread.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "app/models/model_table.hpp"
#include "app/serve/serve_budget.hpp"
#include "wire/base/json_writer.hpp"

namespace dynaplan::app {

class NodePlanner;

// The members `models` and `models_listed` of GET /v1/status.
void write_models(wire::JsonWriter&, const ModelTable&);
// Its member `teams`: the sums of the models of each namespace that run or hold GPUs. If the nodes are
// known, also its part of their bill.
void write_teams(wire::JsonWriter&, const std::vector<std::unique_ptr<ServedDeployment>>&, const ModelTable&,
                 const ServeBudget&, NodePlanner&);

// What the record says: that the model is not scaled, or that settings are refused.
[[nodiscard]] explain::Conditions conditions_of(const ModelRecord&);
// `problem` is that of the file, or of some of its entries.
[[nodiscard]] explain::Conditions config_conditions(const ModelTable&, const std::string& problem);
// Of the unread namespaces and the labelled models that are refused.
[[nodiscard]] std::vector<std::string> label_warnings(const ModelTable&);

// The models that a pause or resume of all cannot reach, because they do not run.
struct Unreached {
    std::string error{};    // of those that may start at any time
    std::string warning{};  // of those that need a correction first
};
[[nodiscard]] Unreached unreached_models(const ModelTable&);

}  // namespace dynaplan::app
