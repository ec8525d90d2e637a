// Gives a role's tuner the measuring interval that has just ended, in replicas.
#pragma once

#include "backtest/tuner.hpp"
#include "plan/pipeline/decide/facts.hpp"

namespace dynaplan::plan::pipeline {

// `misses` are those that more replicas would have prevented. They are empty while a budget or the maximum
// refuses replicas. `rejected` is the share of the requests that never reached the engines.
void tune(backtest::Tuner&, const Facts&, const std::optional<Misses>& misses, double rejected,
          Replicas scheduled, const PlannerConfig&);

}  // namespace dynaplan::plan::pipeline
