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

inline constexpr double day_s = 86400.0;  // load and stock follow the time of day, so a day shows all of both

inline constexpr double max_step_s = 5.0;  // of a measuring interval; a shorter load interval shortens it
// Of the measured attainment; short enough to show an incident.
inline constexpr double outcome_window_s = 60.0;
inline constexpr double usual_window_s = 600.0;  // the mean of this time counts as the usual value
inline constexpr double chance_queue_s = 3.0;    // a queue that lasts longer is no chance cluster of arrivals
inline constexpr double settling_time_s = 30.0;  // batches and queues follow a change of the replicas by then
inline constexpr double min_drain_s = 30.0;  // of a queue; a faster drain orders replicas that come too late
inline constexpr double longest_startup_s = 3600.0;  // no forecast reaches further, and no trial waits longer
inline constexpr double replacement_s = 600.0;       // lost replicas are usually back by then
inline constexpr double measuring_limit_s = 600.0;  // a new engine has shown its speed and its limits by then
// For which a wait of the planner's own may keep a needed replica back. The order goes out at the next tick.
inline constexpr double longest_own_wait_s = 25.0;

// What noise does not explain.
inline constexpr double clear_change_factor = 1.15;   // between two measurements of the same work
inline constexpr double distinct_pace_factor = 1.15;  // between engines of one kind, or a pass and its model
inline constexpr double same_load_factor = 1.25;      // the arrivals of a minute vary this much
inline constexpr double other_load_factor = 1.5;      // beyond this, a load is another situation
inline constexpr double symptom_deviations = 3.0;     // of a count of requests, which is tested at every tick

inline constexpr double full_share = 0.98;        // of a role's capacity; the rest is jitter
inline constexpr double full_batch_share = 0.85;  // of a limit; the rest is room that no request fits into
inline constexpr double idle_batch = 1.0;         // health checks; such time does not age a limit
// A mean batch at a limit is at least the largest batch over this. A larger batch refutes the limit.
inline constexpr double max_peak_over_limit = 2.0;
inline constexpr double long_request_factor = 4.0;  // on the mean time of a request; few take longer

inline constexpr double most_replicas = 1e6;    // keeps absurd inputs far from integer overflow
inline constexpr double most_requests = 1e9;    // likewise
inline constexpr double max_count = 1e12;       // of one report; keeps sums finite
inline constexpr double rounding_error = 1e-6;  // of floating point, in a count that should be whole

}  // namespace dynaplan::plan::pipeline
