// The settings of the section `policy`, and their defaults under each preset.
// The table in core/fields/policy_fields.cpp has the name, values and help text of each field for the
// configuration.
#pragma once

#include <cstdint>
#include <optional>

#include "core/units.hpp"

namespace dynaplan {

enum class Preset : std::uint8_t { dynamo, dynaplan };

enum class Algorithm : std::uint8_t { choose, classic };  // choose: "auto"
enum class Trigger : std::uint8_t { tick, event };
enum class ForecastBound : std::uint8_t { none, zero };
enum class ForecastStudy : std::uint8_t { when_asked, apart };
enum class KalmanWarmup : std::uint8_t { ignored, last_value };
enum class WarmupTrace : std::uint8_t { reference, whole };
enum class ArimaSearch : std::uint8_t { upstream, strict };
enum class ScaleToZero : std::uint8_t { never, with_minimum_zero, always };
enum class EqualDecision : std::uint8_t { reference, suppress };

// The step limit without decision_step_max. The pipeline allows more in a large fleet.
inline constexpr std::int64_t default_step_max = 8;

// The initialisers are those of `preset: dynaplan`; dynamo_policy() gives the reference's.
struct Policy {
    Algorithm algorithm = Algorithm::choose;
    Seconds averages_window{60.0};
    double warmup_outlier = 3.0;    // times the trusted prediction; 0 = off
    double model_error_max = 0.25;  // share by which passes may differ from the model; 0 = off
    Seconds engine_silent{10.0};    // a silent engine blocks shrinking until it is this old
    Seconds engine_stuck{60.0};     // work queued and no pass for so long: left out
    Seconds guard_deadline{0.0};    // 0 = max(3 x measured start-up, 600), 1800 while unmeasured
    Trigger trigger = Trigger::event;
    Seconds reaction_min_interval{0.25};
    std::optional<std::int64_t> decision_step_max;  // replicas per role and decision; 0 = none
    std::int64_t idle_windows = 3;                  // throughput windows
    ForecastStudy forecast_study = ForecastStudy::apart;
    KalmanWarmup kalman_warmup = KalmanWarmup::last_value;
    WarmupTrace warmup_trace = WarmupTrace::whole;  // read by app/input/warm_up
    ArimaSearch arima_search = ArimaSearch::strict;
    ScaleToZero scale_to_zero = ScaleToZero::with_minimum_zero;
    EqualDecision equal_decision = EqualDecision::suppress;
    bool operator==(const Policy&) const = default;
};

Policy dynamo_policy();
Policy policy_of(Preset);

}  // namespace dynaplan
