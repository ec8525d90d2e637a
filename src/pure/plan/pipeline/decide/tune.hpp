// Gives a role's tuner the measuring interval that has just ended, in replicas.
#pragma once

#include "backtest/tuner.hpp"
#include "plan/pipeline/decide/facts.hpp"

namespace dynaplan::plan::pipeline {

// `misses` are those that more replicas would have prevented. They are empty while a budget or the maximum
// refuses replicas.
void tune(backtest::Tuner&, const Facts&, const std::optional<Misses>& misses, Replicas scheduled,
          const PlannerConfig&);

}  // namespace dynaplan::plan::pipeline
