// The rows of Dynamo's own fields, as far as the core reads them, and of the capabilities. Defaults stand in
// the struct (core/config.hpp), sources: Dynamo's PlannerConfig of April and August 2026.
#include "core/fields/config_field_row.hpp"

namespace dynaplan::fields {

DYNAPLAN_NAMES(Preset, "dynamo", "dynaplan");
DYNAPLAN_NAMES(Mode, "disagg", "prefill", "decode", "agg");
DYNAPLAN_NAMES(OptimizationTarget, "throughput", "latency", "load", "sla");
DYNAPLAN_NAMES(ThroughputMethod, "regression", "interpolation");
DYNAPLAN_NAMES(LoadPredictor, "constant", "arima", "kalman", "prophet");

namespace {

using C = PlannerConfig;

// Upper bounds only keep arithmetic far from overflow and tables far from the machine's memory: a year, a
// billion replicas, a million samples per engine.
constexpr double year_s = 31'536'000.0;
constexpr double year_ms = year_s * 1000.0;
constexpr double count_max = 1e9;
constexpr double tokens_max = 1e12;
constexpr double noise_max = 1e12;

std::vector<Field> scaling_rows() {
    return {
        row<&C::preset>("", "preset", {},
                        "Selects the policy and some defaults. dynamo reproduces Dynamo 1.1's "
                        "planner; dynaplan corrects its known weaknesses."),
        row<&C::mode>("", "mode", {},
                      "Roles to scale: separate prefill and decode engines (disagg), only one of the two, or "
                      "aggregated engines (agg)."),
        row<&C::optimization_target>(
            "", "optimization_target", {},
            "sla meets ttft and itl on the fewest GPUs. The other targets use only queue length and KV cache "
            "utilization; they enable load scaling and disable throughput scaling."),
        row<&C::enable_throughput_scaling>("", "enable_throughput_scaling", {},
                                           "Size the fleet for forecast traffic. Under preset dynaplan, "
                                           "enabled by default if a traffic source is configured."),
        row<&C::enable_load_scaling>("", "enable_load_scaling", {},
                                     "Scale on forward pass metrics (FPMs) between traffic forecasts."),
        row<&C::throughput_adjustment_interval>(
            "", "throughput_adjustment_interval",
            {.aliases = {"throughput_adjustment_interval_seconds"},
             .unit = "s",
             .minimum = 1,
             .maximum = year_s,
             .whole = true},
            "Interval between traffic forecasts, and the length of a traffic window."),
        row<&C::load_adjustment_interval>(
            "", "load_adjustment_interval",
            {.aliases = {"load_adjustment_interval_seconds"},
             .unit = "s",
             .minimum = 1,
             .maximum = year_s,
             .whole = true},
            "Interval between load scaling ticks. Must be less than throughput_adjustment_interval if both "
            "kinds of scaling are enabled."),
        row<&C::ttft>("", "ttft",
                      {.aliases = {"ttft_ms"},
                       .unit = "ms",
                       .minimum = 0,
                       .above_minimum = true,
                       .maximum = year_ms,
                       .while_running = true},
                      "Time to first token (TTFT) target."),
        row<&C::itl>("", "itl",
                     {.aliases = {"itl_ms"},
                      .unit = "ms",
                      .minimum = 0,
                      .above_minimum = true,
                      .maximum = year_ms,
                      .while_running = true},
                     "Inter-token latency (ITL) target."),
        row<&C::ttft_percentile>("", "ttft_percentile",
                                 {.unit = "percent", .minimum = 1, .maximum = 99.9, .while_running = true},
                                 "The percentile of TTFT that must meet ttft; null: slo_attainment. Not "
                                 "allowed under preset dynamo, which meets the mean."),
        row<&C::itl_percentile>("", "itl_percentile",
                                {.unit = "percent", .minimum = 1, .maximum = 99.9, .while_running = true},
                                "The percentile of ITL that must meet itl; null: slo_attainment. Not allowed "
                                "under preset dynamo, which meets the mean."),
        row<&C::load_scaling_down_sensitivity>(
            "", "load_scaling_down_sensitivity",
            {.unit = "percent", .minimum = 0, .maximum = 100, .while_running = true},
            "How readily a role scales down. 0: never. Below 80, the remaining replicas must carry 80 / "
            "value times the load. Classic policy: every latency estimate must be below this share of its "
            "target."),
    };
}

std::vector<Field> pipeline_rows() {
    constexpr double day_s = 86'400.0;
    return {
        row<&C::slo_attainment>("", "slo_attainment",
                                {.unit = "percent", .minimum = 50, .maximum = 99.99, .while_running = true},
                                "Share of requests that should meet ttft and itl. A higher value keeps more "
                                "headroom and uses more GPUs."),
        row<&C::target_utilization>(
            "", "target_utilization",
            {.unit = "percent", .minimum = 5, .maximum = 100, .while_running = true},
            "Fixed share of a replica's capacity to plan for; null: headroom follows slo_attainment."),
        row<&C::scale_down_window>(
            "", "scale_down_window_s",
            {.unit = "s", .minimum = 0, .maximum = day_s, .zero_word = "auto", .while_running = true},
            "How long a lower replica count must have been sufficient before a role scales down. auto: "
            "tuned by the backtest."),
        row<&C::scale_down_rate>("", "scale_down_rate",
                                 {.unit = "percent", .minimum = 1, .maximum = 100, .while_running = true},
                                 "Largest share of a role's replicas to remove per minute. One replica per "
                                 "minute is always allowed."),
        row<&C::startup_time>("", "startup_time_s",
                              {.unit = "s", .minimum = 0, .maximum = day_s, .while_running = true},
                              "Expected time from a decision to a ready replica. Only longer measurements "
                              "replace it until 3 starts have been measured. A value other than the default "
                              "is also the shortest lead time of a schedule."),
    };
}

std::vector<Field> limit_rows() {
    return {
        row<&C::max_gpu_budget>(
            "", "max_gpu_budget",
            {.unit = "GPUs", .minimum = -count_max, .maximum = count_max, .while_running = true},
            "Maximum total GPUs across all replicas. Negative: unlimited. The default does not apply with "
            "labelled models, gpu_budgets or namespace_budgets."),
        row<&C::min_gpu_budget>(
            "", "min_gpu_budget",
            {.unit = "GPUs", .minimum = -count_max, .maximum = count_max, .while_running = true},
            "Minimum total GPUs across all replicas. Negative: no minimum."),
        row<&C::enable_power_awareness>("", "enable_power_awareness", {},
                                        "Keep the fleet within total_gpu_power_limit."),
        row<&C::total_gpu_power_limit>(
            "", "total_gpu_power_limit",
            {.unit = "W", .minimum = 1, .maximum = tokens_max, .while_running = true},
            "Upper bound on the sum of the power caps of all GPUs. Needs enable_power_awareness."),
        row<&C::max_throughput_scaling_replicas>(
            "", "max_throughput_scaling_replicas",
            {.unit = "replicas", .minimum = 1, .maximum = count_max, .while_running = true},
            "Maximum change in a role's replicas per traffic forecast. null: only policy.decision_step_max "
            "applies."),
        row<&C::min_endpoint>("", "min_endpoint",
                              {.unit = "replicas", .minimum = 0, .maximum = count_max, .while_running = true},
                              "Minimum replicas per role. 0 allows scaling to zero."),
        row<&C::prefill_min_endpoint>(
            "", "prefill_min_endpoint",
            {.unit = "replicas", .minimum = 1, .maximum = count_max, .while_running = true},
            "Minimum prefill replicas; overrides min_endpoint. Not allowed in modes decode and agg."),
        row<&C::decode_min_endpoint>(
            "", "decode_min_endpoint",
            {.unit = "replicas", .minimum = 1, .maximum = count_max, .while_running = true},
            "Minimum decode replicas; overrides min_endpoint. Not allowed in modes prefill and agg."),
        row<&C::max_endpoint>("", "max_endpoint",
                              {.unit = "replicas", .minimum = 0, .maximum = count_max, .while_running = true},
                              "Maximum replicas per role. null: only the budgets limit a role."),
        row<&C::prefill_max_endpoint>(
            "", "prefill_max_endpoint",
            {.unit = "replicas", .minimum = 0, .maximum = count_max, .while_running = true},
            "Maximum prefill replicas; overrides max_endpoint. Not allowed in modes decode and agg."),
        row<&C::decode_max_endpoint>(
            "", "decode_max_endpoint",
            {.unit = "replicas", .minimum = 0, .maximum = count_max, .while_running = true},
            "Maximum decode replicas; overrides max_endpoint. Not allowed in modes prefill and agg."),
        row<&C::prefill_engine_num_gpu>(
            "", "prefill_engine_num_gpu",
            {.aliases = {"capabilities.prefill.num_gpu"}, .unit = "GPUs", .minimum = 1, .maximum = count_max},
            "GPUs per prefill replica, if the deployment does not specify them."),
        row<&C::decode_engine_num_gpu>(
            "", "decode_engine_num_gpu",
            {.aliases = {"capabilities.decode.num_gpu", "capabilities.agg.num_gpu"},
             .unit = "GPUs",
             .minimum = 1,
             .maximum = count_max},
            "GPUs per decode or aggregated replica, if the deployment does not specify them."),
    };
}

std::vector<Field> forecast_rows() {
    return {
        row<&C::load_predictor>("", "load_predictor", {.while_running = true},
                                "Traffic predictor. constant expects the next window to be like the last."),
        row<&C::throughput_method>("", "throughput_method", {},
                                   "How engine capacity is estimated. regression: from FPMs. interpolation: "
                                   "from profile_results_dir. null: interpolation if there is a profile."),
        row<&C::no_correction>("", "no_correction", {},
                               "Do not correct profiled latencies with observed latencies."),
        row<&C::load_predictor_log1p>(
            "", "load_predictor_log1p", {.while_running = true},
            "Forecast log(1 + value). Suits multiplicative growth and keeps forecasts non-negative."),
        row<&C::kalman_q_level>("", "kalman_q_level",
                                {.minimum = 0, .maximum = noise_max, .while_running = true},
                                "Kalman process noise variance of the level, per window."),
        row<&C::kalman_q_trend>("", "kalman_q_trend",
                                {.minimum = 0, .maximum = noise_max, .while_running = true},
                                "Kalman process noise variance of the trend, per window."),
        row<&C::kalman_r>("", "kalman_r",
                          {.minimum = 0, .above_minimum = true, .maximum = noise_max, .while_running = true},
                          "Kalman measurement noise variance."),
        row<&C::kalman_min_points>(
            "", "kalman_min_points",
            {.unit = "windows", .minimum = 1, .maximum = count_max, .while_running = true},
            "Windows needed to warm up the Kalman filter. See policy.kalman_warmup."),
        row<&C::prophet_window_size>(
            "", "prophet_window_size",
            {.unit = "windows", .minimum = 5, .maximum = 100'000, .while_running = true},
            "History length for Prophet. Daily seasonality needs more than 2 days of windows, and weekly "
            "seasonality more than 2 weeks."),
        row<&C::forecast_quantile>(
            "", "forecast_quantile", {.minimum = 0, .above_minimum = true, .maximum = 0.999},
            "Forecast quantile to provision for, based on past forecast errors. null: a tuned "
            "margin for measured load, and the point forecast for load_predictor."),
    };
}

std::vector<Field> model_rows() {
    return {
        row<&C::speculative_nextn>(
            "", "speculative_nextn", {.unit = "tokens", .minimum = 0, .maximum = 1000},
            "Draft tokens per speculative decoding step, if no model card specifies them. Caps the measured "
            "accept length at this value plus 1. 0: no speculation. null: no cap."),
        row<&C::max_num_fpm_samples>(
            "", "max_num_fpm_samples", {.unit = "samples", .minimum = 1, .maximum = 1e6},
            "Maximum samples per model. Under preset dynamo, also the window size of the averages."),
        row<&C::fpm_sample_bucket_size>(
            "", "fpm_sample_bucket_size", {.unit = "buckets", .minimum = 1, .maximum = 1e6},
            "Number of buckets that spread samples across load levels. Must be a perfect square."),
        row<&C::load_min_observations>("", "load_min_observations",
                                       {.unit = "samples", .minimum = 1, .maximum = 1e6},
                                       "Minimum samples before a model is ready."),
        row<&C::prefill_scale_up_queue_tokens>(
            "", "prefill_scale_up_queue_tokens",
            {.unit = "tokens", .minimum = 0, .maximum = tokens_max, .while_running = true},
            "With optimization_target load, prefill scales up above this many queued tokens per engine."),
        row<&C::prefill_scale_down_queue_tokens>(
            "", "prefill_scale_down_queue_tokens",
            {.unit = "tokens", .minimum = 0, .maximum = tokens_max, .while_running = true},
            "With optimization_target load, prefill scales down below this many queued tokens per engine."),
        row<&C::decode_scale_up_kv_rate>(
            "", "decode_scale_up_kv_rate",
            {.unit = "percent", .minimum = 0, .maximum = 100, .while_running = true},
            "With optimization_target load, decode scales up above this KV cache utilization."),
        row<&C::decode_scale_down_kv_rate>(
            "", "decode_scale_down_kv_rate",
            {.unit = "percent", .minimum = 0, .maximum = 100, .while_running = true},
            "With optimization_target load, decode scales down below this KV cache utilization."),
        row<&C::traffic_wait>(
            "", "traffic_wait_s", {.unit = "s", .minimum = 0, .above_minimum = true, .maximum = year_s},
            "How long a throughput tick waits for traffic metrics before it runs without them."),
        row<&C::advisory>("", "advisory", {.while_running = true},
                          "Dry run: compute and show decisions without publishing them."),
        row<&C::measure_only>("", "measure_only", {.while_running = true},
                              "Only measure latency, and show what targets would cost. Turns advisory on, "
                              "but gives no advice and states no attainment or saving."),
        row<&C::paused, &PerRole<bool>::prefill>(
            "", "pause_prefill", {.while_running = true},
            "Pause all scaling of prefill replicas. Metrics are still collected."),
        row<&C::paused, &PerRole<bool>::decode>(
            "", "pause_decode", {.while_running = true},
            "Pause all scaling of decode or aggregated replicas. Metrics are still collected."),
    };
}

template <auto role>
void add_capabilities(std::vector<Field>& rows, std::string_view section, bool agg) {
    auto named = [agg](std::string_view as_agg) {
        return agg ? std::vector{as_agg} : std::vector<std::string_view>{};
    };
    rows.push_back(row<&C::capabilities, role, &Capabilities::max_num_batched_tokens>(
        section, "max_num_batched_tokens",
        {.aliases = named("capabilities.agg.max_num_batched_tokens"),
         .unit = "tokens",
         .minimum = 1,
         .maximum = tokens_max},
        "Maximum tokens per forward pass."));
    rows.push_back(row<&C::capabilities, role, &Capabilities::max_num_seqs>(
        section, "max_num_seqs",
        {.aliases = named("capabilities.agg.max_num_seqs"),
         .unit = "requests",
         .minimum = 1,
         .maximum = count_max},
        "Maximum requests per forward pass."));
    rows.push_back(row<&C::capabilities, role, &Capabilities::context_length>(
        section, "context_length",
        {.aliases = named("capabilities.agg.context_length"),
         .unit = "tokens",
         .minimum = 1,
         .maximum = tokens_max},
        "Maximum input plus output length of a request."));
    rows.push_back(row<&C::capabilities, role, &Capabilities::max_kv_tokens>(
        section, "max_kv_tokens",
        {.aliases = named("capabilities.agg.max_kv_tokens"),
         .unit = "tokens",
         .minimum = 1,
         .maximum = tokens_max},
        "KV cache capacity of one engine."));
}

}  // namespace

std::vector<Field> top_level_rows() {
    std::vector<Field> all;
    for (const auto& part : {scaling_rows(), pipeline_rows(), limit_rows(), forecast_rows(), model_rows()}) {
        all.insert(all.end(), part.begin(), part.end());
    }
    return all;
}

std::vector<Field> capability_rows() {
    std::vector<Field> rows;
    add_capabilities<&PerRole<Capabilities>::prefill>(rows, "capabilities.prefill", false);
    add_capabilities<&PerRole<Capabilities>::decode>(rows, "capabilities.decode", true);
    return rows;
}

}  // namespace dynaplan::fields
