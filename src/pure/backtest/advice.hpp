// A shadow of the default policy: the level of the load, a margin of the gain times the error of that
// forecast, the headroom, and a scale-down window. It leaves out trends, periods, the burst floor and trials.
// `build/tests/backtest_table` shows how close that comes to a closed loop.
#pragma once

#include "backtest/shadow_fleet.hpp"

namespace dynaplan::backtest {

[[nodiscard]] ShadowRun run_default_policy(const Course&, double allowed_misses);

}  // namespace dynaplan::backtest
