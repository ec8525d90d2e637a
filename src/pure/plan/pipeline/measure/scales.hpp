// The time scales and bounds that several rules share by definition. Every other constant stands beside its
// rule. Names end in their unit: _s for seconds, _share for a fraction of 1. Load is in engines at their
// limit.
#pragma once

#include "backtest/doubling_wait.hpp"
#include "forecast/load/scales.hpp"

namespace dynaplan::plan::pipeline {

using backtest::DoublingWait;
using forecast::level_window_s;
using forecast::negligible_load;
using forecast::swing_window_s;

inline constexpr double max_step_s = 5.0;  // of a measuring interval; a shorter load interval shortens it
inline constexpr double outcome_window_s =
    60.0;                                     // of the measured attainment; short enough to show an incident
inline constexpr double full_share = 0.98;    // of a role's capacity; the rest is jitter
inline constexpr double most_replicas = 1e6;  // keeps absurd inputs far from integer overflow
// For which a wait of the planner's own may keep a needed replica back. The order goes out at the next tick.
inline constexpr double longest_own_wait_s = 25.0;
// Engines of one kind, and errors of the model, differ less.
inline constexpr double distinct_pace_factor = 1.15;

}  // namespace dynaplan::plan::pipeline
