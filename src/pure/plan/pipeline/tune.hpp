// Gives a role's tuner the measuring interval that has just ended, in replicas.
#pragma once

#include "backtest/tuner.hpp"
#include "plan/pipeline/facts/facts.hpp"

namespace dynaplan::plan::pipeline {

// Shares of the requests of an interval.
struct Shortfall {
    // Those that more replicas would have served in time. Empty while a budget or the maximum refuses
    // replicas.
    std::optional<Misses> curable;
    double missed = 0.0;    // for any cause
    double rejected = 0.0;  // never reached the engines
};

void tune(backtest::Tuner&, const Facts&, const Shortfall&, Replicas scheduled, const PlannerConfig&);

}  // namespace dynaplan::plan::pipeline
