#include "plan/pipeline/decide/error_budget.hpp"

#include "plan/pipeline/measure/risk.hpp"

namespace dynaplan::plan::pipeline {

namespace {

constexpr double max_gain = 6.0;              // misses that remain with this much are not for lack of margin
constexpr double least_gain_share = 0.5;      // of the first gain; misses begin abruptly near the limit
constexpr double max_incident_gain = 1.2;     // the most that one incident adds
constexpr double incident_window_s = 1800.0;  // later misses are another incident
constexpr double rate_window_s = 10800.0;     // of the usual request rate

// The normal deviate of the attainment, less what the scale-down window and the headroom cover.
double first_gain(Role role, const PlannerConfig& config) {
    constexpr double margin_share = 0.65;
    return margin_share * normal_deviate(allowed_misses(role, config));
}

// Overspending the budget of this time adds 1 to the gain. It grows with the evidence, to about 5 hours.
double step_s(double evidence_s) {
    constexpr double first_step_s = 2400.0;
    constexpr double evidence_factor = 1.5;
    return first_step_s + evidence_factor * evidence_s;
}

}  // namespace

double ErrorBudget::gain(Role role, const PlannerConfig& config) const {
    constexpr double deviation_per_error = 1.25;  // of a normal distribution, over its mean distance
    if (config.forecast_quantile)
        return deviation_per_error * normal_deviate(1.0 - *config.forecast_quantile);
    if (config.target_utilization) return first_gain(role, PlannerConfig{});
    return std::clamp(first_gain(role, config) + correction_, 0.0, max_gain);
}

void ErrorBudget::measure(double elapsed, double requests, const Misses& misses, Role role,
                          const PlannerConfig& config) {
    const double kept = std::exp(-elapsed / rate_window_s);
    requests_ = kept * requests_ + requests;
    seconds_ = kept * seconds_ + elapsed;
    const double budget = seconds_ * ratio(requests, requests_) / step_s(seconds_);
    // 1 means that the misses are exactly those allowed.
    const double burn = misses.ttft / allowed_misses(config.ttft_percentile, config) +
                        misses.itl / allowed_misses(config.itl_percentile, config);
    incident_ *= std::exp(-elapsed / incident_window_s);
    const double spent = std::min(burn * budget, std::max(0.0, max_incident_gain - incident_));
    incident_ += spent;
    const double first = first_gain(role, config);
    correction_ =
        std::clamp(correction_ + spent - budget, (least_gain_share - 1.0) * first, max_gain - first);
}

void ErrorBudget::charge(double elapsed, double missed, bool after_loss, Role role,
                         const PlannerConfig& config) {
    constexpr double planned_share = 0.85;  // of the budget; the rest is for the loss that comes last
    constexpr double most_owed_s = 86400.0;
    constexpr double nearly = 0.9;
    if (!after_loss && incident_ > nearly * max_incident_gain) missed = 0.0;
    overspent_s_ =
        std::clamp(overspent_s_ + (ratio(missed, allowed_misses(role, config)) - planned_share) * elapsed,
                   0.0, most_owed_s);
}

// Losses come in clusters, so the time after one is the most worth covering.
Seconds ErrorBudget::cover_time() const {
    constexpr double affordable_s = 7200.0;  // at 99%, a minute of all requests
    constexpr double time_share = 0.3;       // at 99%, each further minute adds half an hour
    return Seconds{time_share * (overspent_s_ - affordable_s)};
}

}  // namespace dynaplan::plan::pipeline
