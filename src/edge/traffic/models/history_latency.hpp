// Reads the latency histograms of a fleet from Prometheus.
#pragma once

#include "engines/engine_history.hpp"
#include "traffic/models/fleet_reader.hpp"

namespace dynaplan::traffic {

// The first token is judged at the role that computes it. The history must have its steps.
Result<void> read_history_latencies(const FleetReader&, engines::EngineHistory&);

}  // namespace dynaplan::traffic
