// The time scales and bounds that several rules share by definition. Every other constant stands beside its
// rule. Names end in their unit: _s for seconds, _share for a fraction of 1. Load is in engines at their
// limit.
#pragma once

namespace dynaplan::plan::pipeline {

inline constexpr double max_step_s = 5.0;  // of a measuring interval; a shorter load interval shortens it
inline constexpr double swing_window_s = 20.0;  // queues and batches absorb any shorter swing of the load
inline constexpr double outcome_window_s =
    60.0;  // of the measured attainment; short enough to show an incident
inline constexpr double level_window_s = 120.0;  // the level of the load has settled after this time
inline constexpr double full_share = 0.98;       // of a role's capacity; the rest is jitter
inline constexpr double negligible_load = 0.01;  // below this, relative changes mean nothing
inline constexpr double most_replicas = 1e6;     // keeps absurd inputs far from integer overflow

}  // namespace dynaplan::plan::pipeline
