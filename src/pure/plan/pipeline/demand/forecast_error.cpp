#include "plan/pipeline/demand/forecast_error.hpp"

#include <algorithm>
#include <cmath>

#include "plan/pipeline/measure/work.hpp"

namespace dynaplan::plan::pipeline {

namespace {

constexpr double error_window_s = 5400.0;  // of the decay; the last 3 hours hold dozens of independent errors
constexpr double prior_weight_s = 1200.0;  // of evidence count as much as the prior
constexpr double jump_errors = 4.0;        // times the mean error; more is a jump, and counts as this much
constexpr double jump_share = 0.25;        // of the load; the same, however large the mean error is
constexpr double least_error = 0.005;      // lets the error grow from 0

}  // namespace

void ForecastError::add(double load, double forecast, std::size_t lead, double step_s, double prior) {
    waiting_.push_back(forecast);
    if (waiting_.size() <= lead) return;
    const double due = waiting_[waiting_.size() - lead - 1];
    waiting_.erase(waiting_.begin(), waiting_.end() - static_cast<std::ptrdiff_t>(lead));
    // Errors are weighted by the load, so a quiet night leaves the mean as it is.
    const double kept = std::exp(-step_s / error_window_s);
    const double most = std::min(jump_errors * std::max(share(prior), least_error), jump_share) * load;
    errors_ = kept * errors_ + std::min(std::abs(load - due), most);
    loads_ = kept * loads_ + load;
    seconds_ = kept * seconds_ + (load > negligible_load ? step_s : 0.0);
}

double ForecastError::share(double prior) const {
    return (prior * prior_weight_s + ratio(errors_, loads_, prior) * seconds_) / (prior_weight_s + seconds_);
}

void ForecastError::scale(double factor) {
    for (double& load : waiting_) load *= factor;
    errors_ *= factor;
    loads_ *= factor;
}

}  // namespace dynaplan::plan::pipeline
