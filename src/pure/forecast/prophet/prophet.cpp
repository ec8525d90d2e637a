#include "forecast/prophet/prophet.hpp"

#include <algorithm>
#include <cmath>
#include <span>

namespace dynaplan::forecast {

namespace {

constexpr std::int64_t points_to_fit = 5;

}  // namespace

Prophet::Prophet(const ProphetConfig& config, ForecastBound bound)
    : Predictor{bound}, config_{config}, window_{config.window} {}

void Prophet::take(double value) {
    window_.add(config_.log1p ? std::log1p(std::max(0.0, value)) : value);
    model_.reset();
}

Result<double> Prophet::forecast(std::int64_t windows) {
    const std::int64_t size = window_.size();
    if (size < points_to_fit) return last_value();
    if (!model_) {
        const std::span<const double> values = window_.all();
        if (!std::all_of(values.begin(), values.end(), [](double v) { return std::isfinite(v); })) {
            return failure("prophet: a value in the window is not finite");
        }
        const ProphetTerms terms{size, points() - size, config_.step};
        model_ = Model{terms, fit_prophet(terms, values)};
    }
    const double level = model_->fit.value_at(model_->terms, size - 1 + windows);
    const double value = config_.log1p ? std::expm1(level) : level;
    if (!std::isfinite(value)) return failure("prophet: the forecast overflowed");
    return std::max(0.0, value);
}

}  // namespace dynaplan::forecast
