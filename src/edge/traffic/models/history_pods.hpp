// Reads the pods of a fleet from the series of kube-state-metrics: their GPUs, and the time in which they
// held them without serving.
#pragma once

#include "engines/engine_history.hpp"
#include "traffic/models/fleet_reader.hpp"

namespace dynaplan::traffic {

// `serving` has the points at which each replica was scraped. The history must have its steps. Sets the
// GPUs, the pods and the starting replicas of each role, and the startup time if a pod shows it.
Result<void> read_history_pods(const FleetReader&, const std::vector<GridValues>& serving,
                               engines::EngineHistory&);

}  // namespace dynaplan::traffic
