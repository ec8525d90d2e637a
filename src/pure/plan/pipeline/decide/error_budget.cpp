#include "plan/pipeline/decide/error_budget.hpp"

#include "plan/pipeline/measure/risk.hpp"

namespace dynaplan::plan::pipeline {

namespace {

constexpr double budget_window_s = 2400.0;  // of the decay; most of the weight lies in the last hour
constexpr double prior_s = 600.0;           // of evidence outweigh the initial gain
constexpr double min_gain = 0.2;            // while nothing misses; misses begin abruptly near the limit
constexpr double max_gain = 3.0;            // misses that remain with this much are not for lack of margin
constexpr double max_burn = 20.0;           // times the allowed misses; one bad interval is no incident
constexpr double burn_window_s = 20.0;      // a shorter pause does not end an incident
constexpr double max_incident_share = 0.8;  // of the budget; the gain of one incident is gone within an hour

}  // namespace

// The gain is 1 when half of the budget is spent, which leaves the rest for incidents. A young planner starts
// there.
double ErrorBudget::gain() const {
    const double prior = ratio(budget, seconds, 1.0) * prior_s;
    const double share = ratio(2.0 * spent + prior, budget + prior, 1.0);
    return std::min(max_gain, min_gain + (1.0 - min_gain) * share);
}

void ErrorBudget::measure(double elapsed, double requests, const Misses& misses, bool on_trial,
                          const PlannerConfig& config) {
    // 1 means that the misses are exactly those allowed.
    const double now = std::min(max_burn, misses.ttft / allowed_misses(config.ttft_percentile, config) +
                                              misses.itl / allowed_misses(config.itl_percentile, config));
    burn += ((requests > 0.0 ? now : 0.0) - burn) * std::min(1.0, elapsed / burn_window_s);
    const double kept = std::exp(-elapsed / budget_window_s);
    budget = kept * budget + requests;
    seconds = kept * seconds + elapsed;
    incident = burn > 1.0 || on_trial ? kept * incident : 0.0;
    const double more = std::clamp(max_incident_share * budget - incident, 0.0, requests * now);
    incident += more;
    spent = kept * spent + more;
}

void ErrorBudget::refund_incident() { spent = std::max(0.0, spent - std::exchange(incident, 0.0)); }

}  // namespace dynaplan::plan::pipeline
