// A shadow of the default policy: its forecasts and its tuner, without trials and without the replicas for a
// backlog. `build/tests/backtest_table` shows how close that comes to a closed loop.
#pragma once

#include "backtest/shadow_fleet.hpp"

namespace dynaplan::backtest {

[[nodiscard]] ShadowRun run_default_policy(const Course&, double allowed_misses);

// The share of the requests that miss without a queue, by the load of a ready replica.
using LateShare = std::function<double(double)>;
// The policy learns of these misses too, and they count in the run.
[[nodiscard]] ShadowRun run_default_policy(const Course&, double allowed_misses, const LateShare&);

}  // namespace dynaplan::backtest
