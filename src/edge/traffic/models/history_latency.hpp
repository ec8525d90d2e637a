// Reads the latency histograms of a fleet from Prometheus.
#pragma once

#include "traffic/models/fleet_reader.hpp"
#include "wire/metrics/engine_history.hpp"

namespace dynaplan::traffic {

// The first token is judged at the role that computes it. The history must have its steps.
Result<void> read_history_latencies(const FleetReader&, wire::EngineHistory&);

}  // namespace dynaplan::traffic
