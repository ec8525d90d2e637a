#include "core/policy.hpp"

namespace dynaplan {

Policy dynamo_policy() {
    Policy p;
    p.algorithm = Algorithm::classic;
    p.warmup_outlier = 0.0;
    p.model_error_max = 0.0;
    p.trigger = Trigger::tick;
    p.decision_step_max = 0;
    p.forecast_study = ForecastStudy::when_asked;
    p.kalman_warmup = KalmanWarmup::ignored;
    p.warmup_trace = WarmupTrace::reference;
    p.arima_search = ArimaSearch::upstream;
    p.scale_to_zero = ScaleToZero::never;
    p.equal_decision = EqualDecision::reference;
    return p;
}

Policy policy_of(Preset preset) { return preset == Preset::dynamo ? dynamo_policy() : Policy{}; }

}  // namespace dynaplan
