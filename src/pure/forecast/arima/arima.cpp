#include "forecast/arima/arima.hpp"

#include <algorithm>
#include <cmath>

#include "core/assert.hpp"

namespace dynaplan::forecast {
namespace {

constexpr std::size_t values_min = 5;
// Beyond so many windows the forecast stays what it is there: no series says anything about a time that far
// away.
constexpr std::int64_t windows_max = 4096;

}  // namespace

ArimaConfig arima_config(const PlannerConfig& config) {
    return {.search = config.policy.arima_search, .log1p = config.load_predictor_log1p};
}

Arima::Arima(const ArimaConfig& config, ForecastBound bound)
    : Predictor{bound, config.studies}, config_{config}, rules_{rules_of(config.search)} {
    DYNAPLAN_ASSERT(config.history_max >= static_cast<std::int64_t>(values_min));
    history_.reserve(static_cast<std::size_t>(config.history_max));
}

void Arima::take(double value) {
    overflowed_ = false;
    if (!std::isfinite(value)) return;  // last_value() answers until the next one comes
    value = std::max(0.0, value);
    equal_ = !history_.empty() && history_.back() == value ? equal_ + 1 : 1;
    if (static_cast<std::int64_t>(history_.size()) == config_.history_max) history_.erase(history_.begin());
    history_.push_back(value);
}

bool Arima::needs_model() const { return history_.size() >= values_min && equal_ < std::ssize(history_); }

bool Arima::study_due() const {
    if (!needs_model()) return false;
    if (!model_) return searched_at_ != points();  // after a search in vain, once more with the next value
    return config_.search_again && points() >= 2 * searched_at_;
}

void Arima::study() {
    searched_at_ = points();
    auto found = choose_model(history_, config_.log1p, rules_);
    if (!found) return;
    model_ = std::move(found);
    fitted_at_ = points();
}

Result<double> Arima::forecast(std::int64_t windows) {
    const double last = std::max(0.0, last_value());
    overflowed_ = false;
    if (!model_ || !needs_model() || !std::isfinite(last_value())) return last;
    const ArimaSeries series{history_, model_->differencing};
    if (fitted_at_ != points()) {
        follow(*model_, series, rules_.criterion, points() - fitted_at_);
        fitted_at_ = points();
    }
    std::vector<double> ahead(static_cast<std::size_t>(std::min(windows, windows_max)));
    forecast_ahead(model_->fit, series, ahead);
    overflowed_ = !std::isfinite(ahead.back());
    return overflowed_ ? last : std::max(0.0, ahead.back());
}

void Arima::archive_own(StateReader& a) {
    archive_members(a);
    if (model_ && !possible(*model_, history_.size())) a.fail();
}

}  // namespace dynaplan::forecast
