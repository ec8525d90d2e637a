// A shadow of the default policy: its forecasts and its tuner, without trials and without the replicas for a
// backlog. `build/tests/backtest_table` shows how close that comes to a closed loop.
#pragma once

#include "backtest/shadow_fleet.hpp"

namespace dynaplan::backtest {

[[nodiscard]] ShadowRun run_default_policy(const Course&, double allowed_misses);

}  // namespace dynaplan::backtest
