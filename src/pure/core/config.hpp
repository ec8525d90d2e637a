// The configuration that the core reads. Names are Dynamo's PlannerConfig fields (April), with our sections
// beside them. app/config fills it from file, flags and environment; the core never looks anywhere else.
#pragma once

#include <cstdint>
#include <optional>

#include "core/capabilities.hpp"
#include "core/policy.hpp"
#include "core/pools.hpp"
#include "core/role.hpp"
#include "core/units.hpp"

namespace dynaplan {

// How capacities for a forecast are found. Not given: by a profile where there is one.
enum class ThroughputMethod : std::uint8_t { regression, interpolation };

enum class LoadPredictor : std::uint8_t { constant, arima, kalman, prophet };

struct PlannerConfig {
    Preset preset = Preset::dynaplan;
    Mode mode = Mode::disagg;
    OptimizationTarget optimization_target = OptimizationTarget::sla;
    bool enable_throughput_scaling = true;
    bool enable_load_scaling = true;
    Seconds throughput_adjustment_interval{180.0};
    Seconds load_adjustment_interval{5.0};
    Millis ttft{500.0};
    Millis itl{50.0};
    std::optional<double> ttft_percentile;  // that is to meet the target; empty: the mean
    std::optional<double> itl_percentile;
    std::int64_t load_scaling_down_sensitivity = 80;  // percent of the target

    // Pipeline policy only.
    double slo_attainment = 99.0;              // percent of requests
    std::optional<double> target_utilization;  // percent; empty: set by feedback
    Seconds scale_down_window{0.0};            // 0: tuned
    double scale_down_rate = 50.0;             // percent of a role's replicas per minute
    Seconds startup_time{120.0};               // assumed until it has been measured

    std::int64_t max_gpu_budget = 8;                   // GPUs; negative = unlimited
    std::int64_t min_endpoint = 1;                     // replicas
    std::optional<std::int64_t> prefill_min_endpoint;  // overrides min_endpoint for the role
    std::optional<std::int64_t> decode_min_endpoint;
    std::optional<std::int64_t> max_endpoint;          // replicas; empty: no maximum
    std::optional<std::int64_t> prefill_max_endpoint;  // overrides max_endpoint for the role
    std::optional<std::int64_t> decode_max_endpoint;
    std::optional<std::int64_t> prefill_engine_num_gpu;  // GPUs per replica
    std::optional<std::int64_t> decode_engine_num_gpu;

    std::int64_t min_gpu_budget = -1;  // GPUs; negative = none
    bool enable_power_awareness = false;
    std::optional<std::int64_t> total_gpu_power_limit;            // watts
    std::optional<std::int64_t> max_throughput_scaling_replicas;  // per role and throughput window

    LoadPredictor load_predictor = LoadPredictor::constant;
    bool load_predictor_log1p = false;
    double kalman_q_level = 1.0;
    double kalman_q_trend = 0.1;
    double kalman_r = 10.0;
    std::int64_t kalman_min_points = 5;
    std::int64_t prophet_window_size = 50;    // values
    std::optional<double> forecast_quantile;  // 0..1; empty: the most likely value

    std::optional<ThroughputMethod> throughput_method;
    bool no_correction = false;  // of what a profile expects

    std::optional<std::int64_t> speculative_nextn;  // where no model card tells

    std::int64_t max_num_fpm_samples = 64;     // also the window of the counted averages
    std::int64_t fpm_sample_bucket_size = 16;  // buckets; a perfect square
    std::int64_t load_min_observations = 5;

    // optimization_target: load
    std::optional<std::int64_t> prefill_scale_up_queue_tokens;
    std::optional<std::int64_t> prefill_scale_down_queue_tokens;
    std::optional<double> decode_scale_up_kv_rate;    // percent
    std::optional<double> decode_scale_down_kv_rate;  // percent

    Seconds traffic_wait{2.0};  // how long an open throughput tick waits for its traffic
    bool advisory = false;
    bool measure_only = false;  // no targets are chosen yet; implies `advisory`
    PerRole<bool> paused;       // left alone, whatever happens

    // Where no model card tells. num_gpu comes from *_engine_num_gpu.
    PerRole<Capabilities> capabilities;

    std::vector<PoolConfig> pools;  // empty: each role is one workload

    Policy policy;
    // The bits of the pipeline's rules that an ablation run leaves out. No configuration field sets it.
    std::uint64_t rules_left_out = 0;

    [[nodiscard]] bool easy() const { return optimization_target != OptimizationTarget::sla; }
    // The rules of Dynamo's planner apply, with their known weaknesses.
    [[nodiscard]] bool follows_dynamo() const { return preset == Preset::dynamo; }
    // Whether the predictor can expect other traffic than that of the last window.
    [[nodiscard]] bool predicts_change() const {
        return load_predictor != LoadPredictor::constant || forecast_quantile;
    }
    [[nodiscard]] ForecastBound forecast_bound() const {
        return follows_dynamo() ? ForecastBound::none : ForecastBound::zero;
    }
    [[nodiscard]] Replicas minimum(Role role) const {
        const auto& own = role == Role::prefill ? prefill_min_endpoint : decode_min_endpoint;
        return Replicas{own.value_or(min_endpoint)};
    }
    [[nodiscard]] std::optional<Replicas> maximum(Role role) const {
        const auto& own = role == Role::prefill ? prefill_max_endpoint : decode_max_endpoint;
        const auto& n = own ? own : max_endpoint;
        return n ? std::optional{Replicas{*n}} : std::nullopt;
    }
    [[nodiscard]] std::optional<Gpus> gpus(Role role) const {
        const auto& n = role == Role::prefill ? prefill_engine_num_gpu : decode_engine_num_gpu;
        return n ? std::optional{Gpus{*n}} : std::nullopt;
    }
};

// A default configuration of the preset: policy, optimization target, scaling switches and predictor
// (DESIGN 5.2).
PlannerConfig config_of(Preset);

}  // namespace dynaplan
