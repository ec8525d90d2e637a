#include "plan/pipeline/reserves/loss_budget.hpp"

#include "plan/pipeline/measure/risk.hpp"
#include "plan/pipeline/measure/work.hpp"

namespace dynaplan::plan::pipeline {

namespace {

constexpr double affordable_s = 7200.0;  // at 99%, a minute of all requests

}  // namespace

void LossBudget::charge(double elapsed, double missed, bool after_loss, Role role,
                        const PlannerConfig& config) {
    constexpr double planned_share = 0.85;  // of the budget; the rest is for the loss that comes last
    constexpr double most_owed_s = 86400.0;
    constexpr double incident_window_s = 1800.0;  // later misses are another incident
    double spent_s = ratio(missed, allowed_misses(role, config)) * elapsed;
    incident_s_ *= std::exp(-elapsed / incident_window_s);
    if (!after_loss) {
        spent_s = std::min(spent_s, std::max(0.0, affordable_s - incident_s_));
        incident_s_ += spent_s;
    }
    overspent_s_ = std::clamp(overspent_s_ + spent_s - planned_share * elapsed, 0.0, most_owed_s);
}

// Losses come in clusters, so the time after one is the most worth covering.
Seconds LossBudget::cover_time() const {
    constexpr double time_share = 0.3;  // at 99%, each further minute adds half an hour
    return Seconds{time_share * (overspent_s_ - affordable_s)};
}

}  // namespace dynaplan::plan::pipeline
