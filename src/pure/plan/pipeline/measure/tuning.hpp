// Every constant of the pipeline. Names end in their unit: _s for seconds, _share for a fraction of 1.
// Load is in engines at their limit.
#pragma once

#include <cstddef>

namespace dynaplan::plan::pipeline::tuning {

// clang-format off
// Time scales
constexpr double long_wait_s = 3.0;  // a queue this long is not a chance cluster of arrivals
constexpr double step_s = 5.0;  // longest measuring interval; a shorter load interval shortens it
constexpr double persist_s = 20.0;  // queues and batches absorb anything shorter
constexpr double outcome_window_s = 60.0;  // of the measured attainment; short enough to show an incident
constexpr double level_s = 120.0;  // longer averages lag behind real changes
constexpr double memory_s = 600.0;  // enough intervals for an error of 10%; clients have given up by then
constexpr double trend_s = 1200.0;  // slower changes are left to the predictor
constexpr double error_window_s = 1800.0;  // forecast errors and failed scale-ups are remembered this long
constexpr double history_s = 3600.0;  // of the error budget and of reversals; also bounds start-up times

// Sizes of a difference
constexpr double near_share = 0.95;  // as good as equal; block granularity keeps a full engine below its limit
constexpr double most_share = 0.85;  // the rest is jitter, requests in transit, or room that no request fits
constexpr double clear_factor = 1.15;  // more than one request, or an error of the model, explains
constexpr double far_factor = 1.5;  // a different situation; also the step that probes for hidden demand
constexpr double max_guess_factor = 2.0;  // bounds what is inferred, such as the load of silent engines
constexpr double max_surge_factor = 4.0;  // bounds what is extrapolated; retries and floods inflate more
constexpr double deviations = 3.5;  // from noise; many windows are tested at each tick
constexpr double negligible_load = 0.01;  // below this, relative changes mean nothing
constexpr double min_readings = 3.0;  // the fewest that show noise, or that a source is gone
constexpr double few = 3.0;  // requests are equal on all engines by chance; engines are cheap to order in vain
constexpr double min_samples = 20.0;  // passes, requests or windows behind a mean

// Measuring
constexpr double young_window_share = 0.25;  // of the time observed; bounds the window of an average
constexpr double stall_factor = 4.0;  // times the prediction: noise stays well below this
constexpr double stall_least_s = 0.25;  // shorter delays are ordinary jitter
constexpr double running_work_share = 0.3;  // of a request is charged when it starts; more adds noise
constexpr double least_work_share = 0.02;  // of pass time; a flat fit must not promise unlimited capacity
constexpr double assumed_size = 256.0;  // of an unknown batch or output; the usual default of max_num_seqs
constexpr double passes_per_ttft = 3.0;  // a prompt waits for the running pass, the next one and its own
constexpr double first_token_passes = 1.5;  // a decode engine finishes half a pass, and then runs the first one
constexpr double guessed_fixed_share = 0.4;  // of the ITL target, until smaller batches have been measured
constexpr double itl_span_share = 0.4;  // of the output length; a request's ITL is a mean over its passes
constexpr double limit_memory_factor = 36.0;  // times its evidence; 10 minutes at a limit last 6 hours
constexpr double steady_share = 0.02;  // of the requests in flight are between two calls of their clients
constexpr double paced_share = 0.4;  // of the swing of random arrivals; a lower estimate is not chance
constexpr double heard_share = 0.7;  // of the engines must report before the role scales down
constexpr double unseen_ttft_max_share = 0.5;  // of the target; routing and KV transfer do not take longer

// Forecast
constexpr std::size_t trend_shortest_steps = 5;  // per block; a faster rise is treated as a jump
constexpr double trend_unevenness = 3.0;  // a slope counts up to this many times its flattest part
constexpr double trend_reach_blocks = 9.0;  // a trend seen over 4 blocks is not trusted much further
constexpr double daily_bucket_s = 300.0;  // finds periods from 1 to 30 hours
constexpr std::size_t period_shortest = 12;  // buckets; fewer match by chance
constexpr std::size_t period_longest = 360;  // buckets; bounds the cost of a search
constexpr double period_mismatch_share = 0.2;  // of the variation may stay unexplained
constexpr double period_variation_share = 0.02;  // of the squared load; headroom covers smaller swings
constexpr double disagreement_factor = 1.3;  // traffic readings and FPMs differ by less than this
constexpr double correction_least = 1.1;  // a smaller ITL difference comes from how means are weighted
constexpr double skill_share = 0.7;  // of the last value's error; `auto` must do this well to be used

// The two margins and their feedback
constexpr double drift_share = 0.1;  // of the load; an ordinary rise within level_s
constexpr double error_quantile = 0.8;  // without forecast_quantile; rarer rises are not worth their GPUs
constexpr double headroom_deviations = 0.6;  // of the load's swing, per normal deviate of the attainment
constexpr double kv_limit_headroom = 2.8;  // times the headroom: preemption adds work, so overload feeds itself
constexpr double min_gain = 0.2;  // while nothing misses; misses begin abruptly near the limit
constexpr double max_gain = 3.0;  // misses that remain with this much are not for lack of replicas
constexpr double max_burn = 20.0;  // times the allowed misses; one incident has a bounded effect

// Decisions
constexpr double growth_tolerance_share = 0.3;  // of the headroom may be used up before a scale-up
constexpr double max_reversals = 6.0;  // per hour and deployment, before the scale-down window grows
constexpr double window_startups = 1.2;  // releasing a replica for less time than it takes to start is a loss
constexpr double keep_deviations = 0.8;  // of the noise, between the scale-up and scale-down thresholds
constexpr int step_factor = 3;  // the default limit of one decision, as a factor on the size of a role
constexpr double most_replicas = 1e6;  // keeps absurd inputs far from integer overflow
constexpr int replaced_most = 8;  // or as many as are ready; more unavailable replicas point to a full cluster
// clang-format on

}  // namespace dynaplan::plan::pipeline::tuning
