// Reads the replicas, the work and the latencies of one model from Prometheus. Blocks.
#pragma once

#include "traffic/history_metrics.hpp"
#include "traffic/models/engine_fleets.hpp"
#include "wire/metrics/engine_history.hpp"

namespace dynaplan::traffic {

// The model must have pages, and the query must be the one that found it.
Result<wire::EngineHistory> read_engine_history(RangeClient&, const HistoryQuery&, const HistoryModel&);

}  // namespace dynaplan::traffic
