// Reads from kube-state-metrics how much of the GPU nodes no pod held. Blocks.
#pragma once

#include <optional>

#include "traffic/range_client.hpp"
#include "wire/trace/history_scope.hpp"

namespace dynaplan::traffic {

struct HistoryNodes {
    double node_hours = 0.0;
    double gpu_hours = 0.0;
    double idle_gpu_hours = 0.0;
};

// Of all nodes of whole GPUs that the server knows. Empty if it lacks the series of the nodes or those of the
// pods.
Result<std::optional<HistoryNodes>> read_history_nodes(RangeClient&, const wire::HistoryPeriod&);

}  // namespace dynaplan::traffic
