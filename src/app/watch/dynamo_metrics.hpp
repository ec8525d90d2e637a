// Dynamo's own metrics of its planner, under their exact names, so that dashboards and alerts which exist go
// on (specification, configuration and metrics 5); those of single engines are in app/watch/engine_metrics.
// proto/metrics.md lists them, with what differs.
#pragma once

#include "observe/exposition.hpp"
#include "runtime/service.hpp"

namespace dynaplan::app {

void add_dynamo_metrics(observe::Exposition&, const runtime::Service&);

// Dynamo's state that is nearest to a reason of ours.
[[nodiscard]] std::string_view nearest_load_state(Reason);
[[nodiscard]] std::string_view nearest_throughput_state(Reason);

}  // namespace dynaplan::app
