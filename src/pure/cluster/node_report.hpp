// What an operator reads about the nodes: what runs on each, and why it stays or when it can go.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "cluster/node_survey.hpp"
#include "wire/base/json_writer.hpp"

namespace dynaplan::cluster {

// The part of an installed GPU that a pod gets for each unit that it requests.
[[nodiscard]] double gpu_share_of(const NodeSurvey&, const SurveyedNode&);

// In installed GPUs, so a MIG slice is a part of one. They add up to the node's GPUs.
struct NodeGpus {
    double models = 0.0;
    double spare = 0.0;
    double other = 0.0;
    double idle = 0.0;
};
[[nodiscard]] NodeGpus gpus_of(const NodeSurvey&, const SurveyedNode&);
[[nodiscard]] bool holds_models(const NodeSurvey&, const SurveyedNode&);

// An array, in which the nodes that are closest to empty come first.
void write_nodes(wire::JsonWriter&, const NodeSurvey&, TimePoint unix_time);
// What keeps the plan from doing all that it could, a sentence for each cause.
using PriceOfType =
    std::function<std::optional<double>(const std::string& gpu_type)>;  // for a GPU and an hour
[[nodiscard]] std::vector<std::string> node_notes(const NodeSurvey&, TimePoint unix_time,
                                                  const PriceOfType& = {});

}  // namespace dynaplan::cluster
