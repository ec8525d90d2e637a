// What the nodes of a survey cost now, and who uses their GPUs.
#pragma once

#include <map>
#include <string>
#include <tuple>

#include "app/usage/gpu_price.hpp"
#include "cluster/node_survey.hpp"
#include "ledger/node_hours.hpp"

namespace dynaplan::app {

[[nodiscard]] ledger::NodeRates node_rates_of(const cluster::NodeSurvey&, const PriceConfig&);

using WorkloadKey = std::tuple<std::string, Role, std::string>;  // a model, its role and its pool
using GpusByWorkload = std::map<WorkloadKey, GpusOnNodes>;
// A workload without a pod on a known node keeps its share from `before`.
[[nodiscard]] GpusByWorkload workload_gpus_of(const cluster::NodeSurvey&, const PriceConfig&,
                                              const GpusByWorkload& before);

}  // namespace dynaplan::app
