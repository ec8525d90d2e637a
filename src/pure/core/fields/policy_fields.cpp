// The rows of `policy:`.
#include "core/fields/config_field_row.hpp"

namespace dynaplan::fields {

DYNAPLAN_NAMES(Algorithm, "auto", "classic");
DYNAPLAN_NAMES(Trigger, "tick", "event");
DYNAPLAN_NAMES(ForecastStudy, "when_asked", "apart");
DYNAPLAN_NAMES(KalmanWarmup, "ignored", "last_value");
DYNAPLAN_NAMES(WarmupTrace, "reference", "whole");
DYNAPLAN_NAMES(ArimaSearch, "upstream", "strict");
DYNAPLAN_NAMES(ScaleToZero, "never", "with_minimum_zero", "always");
DYNAPLAN_NAMES(EqualDecision, "reference", "suppress");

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
        rule<&P::algorithm>("algorithm",
                            "The scaling policy. auto selects the pipeline, unless the preset is dynamo or "
                            "optimization_target is not sla. classic is allowed only in those two cases."),
        rule<&P::averages_window>("averages_window_s", "Window of timed averages.",
                                  seconds(0, true, 24 * hour_s)),
        rule<&P::warmup_outlier>("warmup_outlier",
                                 "In an engine's first 30 passes, discard and count any pass that exceeds "
                                 "the predicted time by this factor.",
                                 {.unit = "times", .minimum = 0, .maximum = 1e6, .zero_word = "off"}),
        rule<&P::model_error_max>("model_error_max",
                                  "Maximum relative error of an engine's model. Above it, estimates use "
                                  "recent pass times until the model recovers.",
                                  {.unit = "share", .minimum = 0, .maximum = 1e6, .zero_word = "off"}),
    };
}

std::vector<Field> knowledge_rules() {
    return {
        rule<&P::engine_silent>(
            "engine_silent_s",
            "How long an engine that sends no FPMs blocks scale-downs before it is excluded.",
            seconds(0, true, 24 * hour_s)),
        rule<&P::engine_stuck>("engine_stuck_s",
                               "How long an engine can have queued work without running a pass before it is "
                               "marked stuck and excluded.",
                               seconds(0, true, 24 * hour_s)),
        rule<&P::guard_deadline>("guard_deadline_s",
                                 "Timeout of the scaling guard. auto: 3 times the startup time and "
                                 "at least 600 s, or at least 1800 s before the first measurement.",
                                 {.unit = "s", .minimum = 0, .maximum = 24 * hour_s, .zero_word = "auto"}),
        rule<&P::trigger>("trigger",
                          "tick: evaluate at fixed intervals. event: also run a load tick early when a "
                          "target is breached."),
        rule<&P::reaction_min_interval>("reaction_min_interval_s",
                                        "Minimum interval between event-triggered load ticks.",
                                        seconds(0, true, hour_s)),
        rule<&P::decision_step_max>("decision_step_max",
                                    "Maximum change in a role's replicas per decision. null: by 8 replicas "
                                    "or by a factor of 3, whichever allows more; by 8 under the classic "
                                    "policy. Minimum replicas and the GPU budget take precedence.",
                                    {.unit = "replicas", .minimum = 0, .maximum = 1e9, .zero_word = "none"}),
    };
}

std::vector<Field> traffic_rules() {
    return {
        rule<&P::idle_windows>("idle_windows",
                               "Number of idle traffic windows after which demand is treated as 0.",
                               {.unit = "windows", .minimum = 1, .maximum = 1e6}),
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
        rule<&P::arima_search>("arima_search",
                               "ARIMA order search. upstream: once, as in Dynamo. strict: repeated as "
                               "history grows, taking the best neighbor by AICc with a bound on the total "
                               "order; accounts for daily and weekly seasonality after 2 periods."),
    };
}

std::vector<Field> clamp_rules() {
    return {
        rule<&P::scale_to_zero>(
            "scale_to_zero",
            "Whether an idle fleet with a minimum of 0 scales to zero. with_minimum_zero requires a "
            "source that can wake it; always is for a fleet that something else wakes."),
        rule<&P::equal_decision>(
            "equal_decision",
            "Whether a decision that changes nothing is emitted (reference) or suppressed."),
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
