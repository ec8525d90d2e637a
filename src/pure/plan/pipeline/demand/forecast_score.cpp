#include "plan/pipeline/demand/forecast_score.hpp"

#include <algorithm>
#include <cmath>

#include "plan/pipeline/measure/work.hpp"

namespace dynaplan::plan::pipeline {

namespace {

constexpr double error_window_s = 5400.0;  // of the decay; the last 3 hours hold dozens of independent errors
constexpr double prior_weight_s = 1200.0;  // of evidence count as much as the prior
constexpr double jump_errors = 4.0;        // times the mean error; more is a jump, and counts as this much
constexpr double jump_share = 0.25;        // of the load; the same, however large the mean error is
constexpr double skill_window_s = 900.0;   // of foreseen rises; several of them
constexpr double skill_memory_s = 28800.0;  // without such rises, a method gets another chance
constexpr double least_error = 0.005;       // lets the error grow from 0

// Only rises beyond the usual error are scored, since the margin covers the others.
void score(double& skill, double forecast, double level, double load, double error, double step_s) {
    if (forecast <= level * (1.0 + error) + negligible_load) return;
    const double better = (std::abs(load - level) - std::abs(load - forecast)) / (forecast - level);
    skill += (better - skill) * step_s / skill_window_s;
}

}  // namespace

std::optional<double> ForecastScore::add(double load, const Forecasts& next, std::size_t lead, double step_s,
                                         double prior) {
    waiting_.push_back(next);
    if (waiting_.size() <= lead) return std::nullopt;
    const Forecasts due = waiting_[waiting_.size() - lead - 1];
    waiting_.erase(waiting_.begin(), waiting_.end() - static_cast<std::ptrdiff_t>(lead));
    const double forecast =
        std::max({due.level, trend_counts() ? due.trend : 0.0, period_counts() ? due.period : 0.0});
    const double usual = std::max(error(prior), least_error);
    for (double* skill : {&trend_skill_, &period_skill_})
        *skill += (first_skill - *skill) * step_s / skill_memory_s;
    score(trend_skill_, due.trend, due.level, load, usual, step_s);
    score(period_skill_, due.period, due.level, load, usual, step_s);
    // Errors are weighted by the load, so a quiet night leaves the mean as it is.
    const double kept = std::exp(-step_s / error_window_s);
    const double most = std::min(jump_errors * usual, jump_share) * load;
    errors_ = kept * errors_ + std::min(std::abs(load - forecast), most);
    loads_ = kept * loads_ + load;
    seconds_ = kept * seconds_ + (load > negligible_load ? step_s : 0.0);
    return forecast;
}

double ForecastScore::error(double prior) const {
    return (prior * prior_weight_s + ratio(errors_, loads_, prior) * seconds_) / (prior_weight_s + seconds_);
}

void ForecastScore::scale(double factor) {
    for (Forecasts& f : waiting_) f = {f.level * factor, f.trend * factor, f.period * factor};
    errors_ *= factor;
    loads_ *= factor;
}

}  // namespace dynaplan::plan::pipeline
