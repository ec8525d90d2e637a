// Reads the replicas, the work and the latencies of one model from Prometheus. Blocks.
#pragma once

#include "engines/engine_history.hpp"
#include "traffic/history_metrics.hpp"
#include "traffic/models/engine_fleets.hpp"

namespace dynaplan::traffic {

// The model must have pages, and the query must be the one that found it.
Result<engines::EngineHistory> read_engine_history(RangeClient&, const HistoryQuery&, const HistoryModel&);

}  // namespace dynaplan::traffic
