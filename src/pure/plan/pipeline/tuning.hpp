// Every constant of the pipeline. Names end in their unit: _s for seconds, _share for a fraction of 1.
// Load is in engines at their limit.
#pragma once

#include <cstddef>

namespace dynaplan::plan::pipeline::tuning {

// clang-format off
// Measuring
constexpr double step_s = 5.0;  // longest measuring interval; a shorter load interval shortens it
constexpr double step_least_share = 0.89;  // of an interval; an early tick within this ends it
constexpr double mix_windows = 2.0;  // the request mix is averaged over this many averages_window_s
constexpr double young_window_share = 0.25;  // of the time observed; bounds the window of an average
constexpr double stall_factor = 4.0;  // times the prediction: noise stays well below this
constexpr double stall_least_s = 0.25;  // shorter delays are ordinary jitter
constexpr double running_work_share = 0.3;  // of a request is charged when it starts; more adds noise
constexpr double least_work_share = 0.02;  // of pass time; a flat fit must not promise unlimited capacity
constexpr double assumed_osl = 256.0;  // tokens; only converts load to requests when none can be counted
constexpr double assumed_batch = 256.0;  // requests; the usual default of max_num_seqs
constexpr double passes_per_ttft = 3.0;  // a prompt waits for the running pass, the next one and its own
constexpr double guessed_fixed_share = 0.4;  // of the ITL target, until smaller batches have been measured
constexpr double reachable_again_share = 0.95;  // of the target; keeps sla_unreachable from flapping
constexpr double blocked_queue_share = 0.1;  // of the batch; a shorter queue may be KV in transit
constexpr double blocked_after_s = 3.0;  // of waiting, before the batch is taken for the engine's limit
constexpr double near_limit_share = 0.95;  // block granularity keeps a full engine just below its limit
constexpr double cache_full_share = 0.85;  // of the KV cache; the next request may not fit any more
constexpr double pinned_share = 0.85;  // of passes; a router needs a moment to refill a slot
constexpr double pinned_least = 4.0;  // requests; fewer are equal on all engines by chance
constexpr double pinned_after_s = 25.0;  // random arrivals do not stay at their record for this long
constexpr double open_traffic_s = 180.0;  // longer than the warm-up and drain of a benchmark
constexpr double learned_limit_s = 21600.0;  // a learned limit is tested again after this time
constexpr double sampled_starts = 30.0;  // request starts must be seen before sampled FPMs can price a request
constexpr double itl_span_share = 0.4;  // of the output length; a request's ITL is a mean over its passes
constexpr double itl_span_least = 20.0;  // passes; a single long pass is no ITL miss
constexpr double itl_span_most = 400.0;  // passes; keeps the estimate current with long outputs
constexpr double back_to_back_share = 0.15;  // of a pass; a shorter pause before it is scheduling and jitter
constexpr double first_token_passes = 1.5;  // a decode engine finishes half a pass, and then runs the first one
constexpr double severe_itl_factor = 1.15;  // times the target; one more request does not add this much
constexpr double severe_wait_s = 3.0;  // a queue this long on every engine is not a chance cluster
constexpr double overflow_least = 16.0;  // waiting decode requests; fewer can be one prefill batch
constexpr double hot_after_s = 15.0;  // a balanced router evens out a queue faster than this
constexpr double slow_engine_factor = 1.5;  // times a typical engine; healthy engines differ far less
constexpr double stuck_hold_s = 600.0;  // clients have cancelled their requests by then

// Outcomes and unserved demand
constexpr double outcome_window_s = 60.0;  // of the measured attainment; short enough to show an incident
constexpr double evidence_reports = 3.0;  // a source is gone after this many missing reports
constexpr double overdue_samples = 8.0;  // per TTFT target; bounds the memory for a source that reports often
constexpr double rejected_max_factor = 4.0;  // times the ready engines; retries and floods inflate rejections
constexpr double held_back_limit_s = 180.0;  // per tick with requests held back; 10 minutes of that last 6 hours
constexpr double shrink_min_attainment = 0.5;  // below this, long prompts and chance do not explain the misses
constexpr double unseen_ttft_max_share = 0.5;  // of the target; routing and KV transfer do not take longer

// Demand
constexpr double negligible_load = 0.01;  // below this, relative changes mean nothing
constexpr double first_steps = 3.0;  // intervals before the first estimate, the fewest that show noise
constexpr double young_s = 60.0;  // until then estimates of noise and error are unreliable
constexpr double unheard_factor = 2.0;  // most that the load is scaled up for engines that do not report
constexpr double noise_window_s = 600.0;  // enough intervals for an error of 10%
constexpr double noise_outlier_factor = 3.0;  // times the noise; a larger difference is a change of level
constexpr double swing_s = 20.0;  // a swing of this length outlasts queues and batches
constexpr double level_window_s = 120.0;  // longer averages lag behind real changes
constexpr double level_deviations = 3.5;  // a change of level must be this unlikely to be noise
constexpr double trend_deviations = 3.6;  // the same for a rise; many windows are tested at each tick
constexpr double trend_shortest_steps = 5.0;  // per block; a faster rise is treated as a jump
constexpr double trend_longest_s = 1200.0;  // slower changes are left to the predictor
constexpr double trend_flattest_share = 0.08;  // of a rise must fall in each third, or it is a jump
constexpr double trend_random_share = 0.75;  // of the swing of Poisson arrivals; long requests hide it at first
constexpr double trend_unevenness = 3.0;  // a slope counts up to this many times its flattest part
constexpr double trend_reach_blocks = 14.0;  // a trend seen over 4 blocks is not trusted much further
constexpr double rise_gain = 0.8;  // a rise within the horizon is assumed to go on at this pace
constexpr double steep_rise_share = 0.5;  // growth within the horizon that drift does not produce
constexpr double steep_rise_gain = 2.0;  // the early part of a rise understates its slope
constexpr double steep_rise_most = 3.5;  // times the load, unless a higher load has been seen
constexpr double unforeseen_engine_s = 1500.0;  // a reaction time this long keeps one engine for new rises
constexpr double steady_swing = 0.03;  // load that swings less comes from paced clients and keeps no reserve
constexpr double error_span_s = 15.0;  // shorter peaks are absorbed by queues and headroom
constexpr double error_window_s = 1800.0;  // forecast errors are remembered this long
constexpr double error_quantile = 0.8;  // without forecast_quantile; headroom covers the rest
constexpr double peak_memory_s = 3600.0;  // the error margin stops at the highest load of this period
constexpr double saturated_share = 0.96;  // of an engine's time or throughput
constexpr double saturated_after_s = 15.0;  // a shorter busy spell is chance
constexpr double saturated_growth = 1.5;  // saturation hides the demand, so the planner probes in steps
constexpr double level_span_s = 30.0;  // over which the KV tokens in flight are compared
constexpr double level_turnovers = 3.0;  // request durations within that span; fewer leave any load level
constexpr double level_swing_share = 0.3;  // of the swing of random arrivals; chance gives this in 1% of the spans
constexpr double level_min_load = 0.5;  // per engine; a router is not set to cap engines below this
constexpr double burst_bucket_s = 20.0;  // finds periods from 4 minutes to 2 hours
constexpr double daily_bucket_s = 300.0;  // finds periods from 1 to 30 hours
constexpr std::size_t period_shortest = 12;  // buckets; fewer match by chance
constexpr std::size_t period_longest = 360;  // buckets; bounds the cost of a search
constexpr std::size_t period_search_every = 3;  // buckets
constexpr double period_mismatch_share = 0.2;  // of the variation may stay unexplained
constexpr double period_variation_share = 0.02;  // of the squared load; headroom covers smaller swings

// Traffic readings and the predictor
constexpr double disagreement_factor = 1.3;  // windows and counters differ by less than this
constexpr double probe_growth = 2.0;  // most that a reading can grow a role whose engines are measured
constexpr double correction_least = 1.1;  // a smaller ITL difference comes from how means are weighted
constexpr double correction_most = 1.5;  // a larger one is not scheduler overhead
constexpr double skill_windows = 24.0;  // over which the predictor is compared with the last value
constexpr double skill_share = 0.7;  // of the last value's error; `auto` must do this well to be used

// Capacity. Headroom is in multiples of the square root of the load.
constexpr double batch_deviations = 0.6;  // of the batch size, per normal deviate of the attainment
constexpr double swing_deviations = 0.55;  // the same for the measured swing of the load
constexpr double kv_limit_headroom = 2.8;  // times the headroom: preemption adds work, so overload feeds itself
constexpr double paced_share = 0.4;  // of the swing of random arrivals; a lower estimate is not chance
constexpr double queue_burstiness = 1.0;  // assumed of arrivals until feedback corrects it; 1 is Poisson
constexpr double feedback_per_s = 0.0001;  // headroom change while misses are twice the allowed share
constexpr double feedback_miss_most = 20.0;  // times the allowed share; one incident has a bounded effect
constexpr double incident_most_s = 60.0;  // of a shortage count; the rest depends on the start-up time
constexpr double headroom_least_share = 0.5;  // of the first guess; misses begin abruptly near the limit
constexpr double feedback_least = -0.3;  // feedback may remove most of the initial headroom
constexpr double feedback_most = 1.5;  // misses that remain with this much are not for lack of replicas
constexpr double tested_replicas = 2.0;  // with more spare replicas, success says nothing about headroom
constexpr double attainment_window_s = 600.0;  // of the reported attainment

// Recommend
constexpr double growth_tolerance_share = 0.3;  // of the headroom may be used up before a scale-up
constexpr double reorder_factor = 1.05;  // demand must rise this much to reopen the last decision
constexpr double breach_after_s = 20.0;  // a mild breach that ends sooner needed no replica
constexpr double drain_least_s = 30.0;  // shortest time allowed for working off a backlog
constexpr double drain_startups = 1.0;  // draining faster spends more GPU time on start-ups than on work
constexpr double drain_most_share = 0.5;  // of the replicas that demand needs
constexpr double helped_factor = 1.05;  // growth helped if the fleet now serves this much more
constexpr double recovered_factor = 1.25;  // a rise of the served load beyond the noise of one interval
constexpr double assess_after_s = 3.0 * step_s;  // includes a whole interval, also after a restart
constexpr double futile_attempts = 2.0;  // scale-ups without effect before growth is held
constexpr double futile_hold_s = 1800.0;  // after which one more attempt is made

// Stabilize
constexpr double window_startups = 1.2;  // releasing a replica for less time than it takes to start is a loss
constexpr double window_least_s = 120.0;  // one level window
constexpr double window_readings = 2.5;  // throughput intervals, so that 3 readings agree when there are no FPMs
constexpr double window_most_s = 3600.0;  // bounds the cost of one very slow start-up
constexpr double keep_deviations = 1.6;  // of the noise, between the scale-up and scale-down thresholds
constexpr double keep_least_share = 0.6;  // of that gap remains at a low attainment, so that constant load settles
constexpr double reversal_s = 600.0;  // a change of direction within this time is a reversal
constexpr double reversal_memory_s = 3600.0;  // for this long a reversal lengthens the window
constexpr double reversals_most = 8.0;  // per hour, for all roles together
constexpr double regret_factor = 2.0;  // on the window, for each scale-down that had to be reversed
constexpr double clear_surplus_share = 0.45;  // of the replicas; less does not justify undoing a scale-up
constexpr double same_load_share = 0.07;  // 10-minute means of a constant load differ by less
constexpr double too_few_s = 10800.0;  // a count that failed at this load is not tried again for this long
constexpr double heard_share = 0.7;  // of the engines must report before the role scales down

// Limit
constexpr int step_factor = 3;         // by default, one decision may triple a role or cut it to a third
constexpr double most_replicas = 1e6;  // keeps absurd inputs far from integer overflow
// clang-format on

// At most this many unavailable replicas are replaced, or as many as are ready. More point to a full cluster,
// where further orders only pile up.
constexpr int replaced_most = 8;
constexpr double surge_over_share = 0.75;  // of the earlier load and of the ready capacity; beyond noise

}  // namespace dynaplan::plan::pipeline::tuning
