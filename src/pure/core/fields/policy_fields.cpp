// The rows of `policy:`, in the order of the table in the design (5.2), which gives the reason of each.
#include "core/fields/config_field_row.hpp"

namespace dynaplan::fields {

DYNAPLAN_NAMES(Algorithm, "auto", "classic");
DYNAPLAN_NAMES(FpmSampling, "latest_per_tick", "every");
DYNAPLAN_NAMES(RegressionScope, "fleet", "engine");
DYNAPLAN_NAMES(Averages, "counted", "timed");
DYNAPLAN_NAMES(RegressionFit, "ols", "nonnegative");
DYNAPLAN_NAMES(Retirement, "reference", "oldest");
DYNAPLAN_NAMES(AxisBounds, "reference", "robust");
DYNAPLAN_NAMES(Reconcile, "strict", "tolerant");
DYNAPLAN_NAMES(PartialKnowledge, "reference", "per_role");
DYNAPLAN_NAMES(ScalingGuard, "reference", "always");
DYNAPLAN_NAMES(ScaleDownCheck, "threshold", "consolidation");
DYNAPLAN_NAMES(UnreachableSla, "reference", "ignore");
DYNAPLAN_NAMES(Trigger, "tick", "event");
DYNAPLAN_NAMES(LoadStep, "one", "queue");
DYNAPLAN_NAMES(TrafficUnknown, "reference", "hold");
DYNAPLAN_NAMES(TrafficIdle, "reference", "carry_lengths");
DYNAPLAN_NAMES(ProfileUse, "reference", "measured");
DYNAPLAN_NAMES(ForecastBound, "none", "zero");
DYNAPLAN_NAMES(DemandSource, "windows", "reports");
DYNAPLAN_NAMES(ForecastHorizon, "next_window", "startup");
DYNAPLAN_NAMES(ForecastStudy, "when_asked", "apart");
DYNAPLAN_NAMES(KalmanWarmup, "ignored", "last_value");
DYNAPLAN_NAMES(WarmupTrace, "reference", "whole");
DYNAPLAN_NAMES(HitRate, "forecast", "last_value");
DYNAPLAN_NAMES(ArimaSearch, "upstream", "strict");
DYNAPLAN_NAMES(LastClamp, "reference", "always");
DYNAPLAN_NAMES(BudgetClamp, "reference", "shrink_only");
DYNAPLAN_NAMES(InfeasibleBudget, "zero", "refuse");
DYNAPLAN_NAMES(ScaleToZero, "never", "with_minimum_zero", "always");
DYNAPLAN_NAMES(EqualDecision, "reference", "suppress");
DYNAPLAN_NAMES(EstimateFloor, "reference", "fit_range");

namespace {

using P = Policy;
constexpr double hour_s = 3600.0;

template <auto field>
Field rule(std::string_view name, std::string_view help, Traits traits = {}) {
    return row<&PlannerConfig::policy, field>("policy", name, std::move(traits), help);
}

Traits seconds(double minimum, bool above, double maximum) {
    return {.unit = "s", .minimum = minimum, .above_minimum = above, .maximum = maximum};
}

std::vector<Field> model_rules() {
    return {
        rule<&P::algorithm>(
            "algorithm",
            "The scaling policy. auto selects the pipeline, unless the preset is dynamo, optimization_target "
            "is not sla, or a rule switch of the classic policy is changed."),
        rule<&P::fpm_sampling>(
            "fpm_sampling",
            "FPMs used to fit the model: the latest from each engine at each tick, or all of them."),
        rule<&P::regression_scope>("regression_scope",
                                   "Fit one model for the fleet, or one per engine to detect slow engines."),
        rule<&P::averages>(
            "averages",
            "Average over a fixed number of passes, or over a time window so that old values expire."),
        rule<&P::averages_window>("averages_window_s", "Window of timed averages.",
                                  seconds(0, true, 24 * hour_s)),
        rule<&P::regression_fit>("regression_fit",
                                 "ols: ordinary least squares; a fit with a negative slope is rejected. "
                                 "nonnegative: slopes are constrained to at least 0."),
        rule<&P::retirement>(
            "retirement",
            "Sample to evict from a full bucket: the one that Dynamo evicts (reference), or the oldest."),
        rule<&P::warmup_outlier>("warmup_outlier",
                                 "In an engine's first 30 passes, discard and count any pass that exceeds "
                                 "the predicted time by this factor.",
                                 {.unit = "times", .minimum = 0, .maximum = 1e6, .zero_word = "off"}),
        rule<&P::model_error_max>("model_error_max",
                                  "Maximum relative error of an engine's model. Above it, estimates use "
                                  "recent pass times until the model recovers.",
                                  {.unit = "share", .minimum = 0, .maximum = 1e6, .zero_word = "off"}),
        rule<&P::axis_bounds>(
            "axis_bounds", "Range of the sample buckets. reference: all samples. robust: excludes outliers."),
    };
}

std::vector<Field> knowledge_rules() {
    return {
        rule<&P::reconcile>("reconcile",
                            "Action when some ready engines send no FPMs. strict: block all scaling. "
                            "tolerant: block only scale-downs."),
        rule<&P::engine_silent>(
            "engine_silent_s",
            "How long an engine that sends no FPMs blocks scale-downs before it is excluded.",
            seconds(0, true, 24 * hour_s)),
        rule<&P::engine_stuck>("engine_stuck_s",
                               "How long an engine can have queued work without running a pass before it is "
                               "marked stuck and excluded.",
                               seconds(0, true, 24 * hour_s)),
        rule<&P::partial_knowledge>(
            "partial_knowledge",
            "Whether a missing model blocks both roles (reference) or only its own (per_role)."),
        rule<&P::scaling_guard>(
            "scaling_guard",
            "When a decision in progress blocks the next: in the same modes as Dynamo (reference), or "
            "always. always also delays scale-downs after a scale-up and keeps 10% headroom over the highest "
            "recent forecast. The window is the startup time, clamped to between 10 and 60 minutes."),
        rule<&P::guard_deadline>("guard_deadline_s",
                                 "Timeout of the scaling guard. auto: 3 times the startup time and "
                                 "at least 600 s, or at least 1800 s before the first measurement.",
                                 {.unit = "s", .minimum = 0, .maximum = 24 * hour_s, .zero_word = "auto"}),
        rule<&P::scale_down_check>(
            "scale_down_check",
            "threshold: scale down below a threshold. consolidation: only if the remaining engines could "
            "have served the load for the last 10 minutes, or 25% more load for averages_window_s."),
        rule<&P::unreachable_sla>(
            "unreachable_sla",
            "Whether to scale up when even an idle engine misses the target (reference) or not (ignore)."),
        rule<&P::trigger>("trigger",
                          "tick: evaluate at fixed intervals. event: also run a load tick early when a "
                          "target is breached."),
        rule<&P::reaction_min_interval>("reaction_min_interval_s",
                                        "Minimum interval between event-triggered load ticks.",
                                        seconds(0, true, hour_s)),
        rule<&P::load_step>("load_step", "Scale up by one replica, or by as many as the queue requires."),
        rule<&P::decision_step_max>("decision_step_max",
                                    "Maximum change in a role's replicas per decision. null: by 8 replicas "
                                    "or by a factor of 3, whichever allows more; by 8 under the classic "
                                    "policy. Minimum replicas and the GPU budget take precedence.",
                                    {.unit = "replicas", .minimum = 0, .maximum = 1e9, .zero_word = "none"}),
    };
}

std::vector<Field> traffic_rules() {
    return {
        rule<&P::traffic_unknown>("traffic_unknown",
                                  "Handling of a failed traffic query. reference: as in Dynamo. hold: leave "
                                  "predictors and replicas unchanged."),
        rule<&P::traffic_idle>("traffic_idle",
                               "Handling of a window without requests. reference: as in Dynamo. "
                               "carry_lengths: record 0 requests with the last known ISL and OSL."),
        rule<&P::idle_windows>("idle_windows",
                               "Number of idle traffic windows after which demand is treated as 0.",
                               {.unit = "windows", .minimum = 1, .maximum = 1e6}),
        rule<&P::profile_use>(
            "profile_use",
            "reference: as in Dynamo, use the last window's unbounded correction, the highest KV cache "
            "utilization within the target, and only decode passes for aggregated engines. measured: use "
            "bounded corrections, the best measured load, and both prefill and decode passes."),
        rule<&P::forecast_bound>("forecast_bound", "Lower bound for forecasts and the Kalman filter state."),
        rule<&P::demand>("demand",
                         "Demand signal. windows: traffic forecasts only. reports: also request arrivals "
                         "counted from FPMs between forecasts."),
        rule<&P::forecast_horizon>(
            "forecast_horizon",
            "Provision for the next window, or for the busiest window within the measured startup time."),
        rule<&P::forecast_study>("forecast_study",
                                 "When expensive predictor fitting, such as the ARIMA order search, runs. "
                                 "when_asked: during the tick. apart: in the background, for later ticks."),
        rule<&P::kalman_warmup>("kalman_warmup",
                                "Forecast during the first kalman_min_points windows: the filter's output "
                                "(ignored) or the last value."),
        rule<&P::warmup_trace>(
            "warmup_trace",
            "Handling of load_predictor_warmup_trace. reference: as in Dynamo, skip empty windows and only "
            "warn about an unreadable trace. whole: use every window from the first request to the last, and "
            "fail to start if the trace is unreadable."),
        rule<&P::hit_rate>("hit_rate", "KV hit rate for the next window: forecast, or the last value."),
        rule<&P::arima_search>("arima_search",
                               "ARIMA order search. upstream: once, as in Dynamo. strict: repeated as "
                               "history grows, taking the best neighbor by AICc with a bound on the total "
                               "order; accounts for daily and weekly seasonality after 2 periods."),
    };
}

std::vector<Field> clamp_rules() {
    return {
        rule<&P::last_clamp>("last_clamp",
                             "When limits are applied. reference: as in Dynamo. always: once after all "
                             "proposals, in the order step, guard, minimum, floor, budget."),
        rule<&P::budget_clamp>("budget_clamp",
                               "Whether one role can scale up when the GPU budget reduces the other "
                               "(reference) or not (shrink_only)."),
        rule<&P::infeasible_budget>("infeasible_budget",
                                    "Action when the minimum replicas exceed the GPU budget: scale to zero "
                                    "as Dynamo does, or refuse to start."),
        rule<&P::scale_to_zero>(
            "scale_to_zero",
            "Whether an idle fleet with a minimum of 0 scales to zero. with_minimum_zero requires a "
            "source that can wake it; always is for a fleet that something else wakes."),
        rule<&P::equal_decision>(
            "equal_decision",
            "Whether a decision that changes nothing is emitted (reference) or suppressed."),
        rule<&P::estimate_floor>("estimate_floor",
                                 "Lower bound for extrapolated estimates. reference: can reach 0. fit_range: "
                                 "bounded by the observed samples."),
    };
}

}  // namespace

std::vector<Field> policy_rows() {
    std::vector<Field> all;
    for (const auto& part : {model_rules(), knowledge_rules(), traffic_rules(), clamp_rules()}) {
        all.insert(all.end(), part.begin(), part.end());
    }
    return all;
}

}  // namespace dynaplan::fields
