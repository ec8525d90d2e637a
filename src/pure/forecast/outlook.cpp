#include "forecast/outlook.hpp"

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <limits>
#include <span>
#include <utility>

#include "core/assert.hpp"

namespace dynaplan::forecast {

namespace {

constexpr double none = std::numeric_limits<double>::quiet_NaN();

double physical(double value) { return std::clamp(value, 0.0, std::numeric_limits<double>::max()); }

// The latest finite value, 0 when there is none.
double latest(std::span<const double> values) {
    const auto found =
        std::find_if(values.rbegin(), values.rend(), [](double v) { return std::isfinite(v); });
    return found == values.rend() ? 0.0 : *found;
}

// By how much the series changed over so many windows, up and down. A history too short for that shows its
// longest changes.
std::vector<double> changes(std::span<const double> values, std::int64_t windows) {
    const auto lag = static_cast<std::size_t>(std::min(windows, std::ssize(values) / 2));
    std::vector<double> found;
    if (lag == 0) return found;
    found.reserve(2 * values.size());
    for (std::size_t i = lag; i < values.size(); ++i) {
        const double change = values[i] - values[i - lag];
        if (!std::isfinite(change)) continue;
        found.push_back(change);
        found.push_back(-change);
    }
    return found;
}

// At rank q (n + 1) of n: so that the next of n + 1 like errors lies below with probability q.
double quantile_of(std::vector<double>& errors, double quantile) {
    if (errors.empty()) return 0.0;
    const auto last = static_cast<double>(errors.size() - 1);
    const double rank = std::clamp(quantile * (last + 2.0) - 1.0, 0.0, last);
    const double whole = std::floor(rank);
    const auto place = errors.begin() + static_cast<std::ptrdiff_t>(whole);
    std::nth_element(errors.begin(), place, errors.end());
    if (place + 1 == errors.end()) return *place;
    const double next = *std::min_element(place + 1, errors.end());
    return std::lerp(*place, next, rank - whole);
}

}  // namespace

Outlook::Outlook(std::unique_ptr<Predictor> predictor) : predictor_{std::move(predictor)} {}

void Outlook::add(double value) {
    const std::int64_t before = predictor_->points();
    predictor_->add(value);
    if (predictor_->points() == before) return;
    const double taken = predictor_->last_value();
    history_.add(taken);
    for (Horizon& horizon : horizons_) {
        if (horizon.windows == 0) continue;
        double& forecast = horizon.open_at(predictor_->points());
        if (std::isfinite(taken - forecast)) horizon.errors.add(taken - forecast);
        forecast = none;
    }
}

Result<double> Outlook::forecast(std::int64_t windows) {
    const Result<double> answer = predictor_->predict(windows);
    const std::int64_t number = predictor_->points();
    if (answer && std::isfinite(*answer) && number > 0 && windows <= errors_most) {
        Horizon& horizon = record_of(windows);
        horizon.asked = number;
        horizon.open_at(number + windows) = physical(*answer);
    }
    return answer;
}

double Outlook::predict(std::int64_t windows) {
    const Result<double> answer = forecast(windows);
    return physical(answer && std::isfinite(*answer) ? *answer : latest(history_.all()));
}

double Outlook::predict(std::int64_t windows, double quantile) {
    DYNAPLAN_ASSERT(quantile > 0.0 && quantile < 1.0);
    const double middle = predict(windows);
    std::vector<double> errors;
    if (errors_known(windows) >= errors_least) {
        const std::span<const double> known = horizons_.at(place_of(windows)).errors.all();
        errors.assign(known.begin(), known.end());
    } else {
        errors = changes(history_.all(), windows);
    }
    return physical(middle + quantile_of(errors, quantile));
}

std::int64_t Outlook::errors_known(std::int64_t windows) const {
    const std::size_t place = place_of(windows);
    return place == horizons_.size() ? 0 : horizons_.at(place).errors.size();
}

std::size_t Outlook::place_of(std::int64_t windows) const {
    std::size_t place = 0;
    while (place < horizons_.size() && horizons_.at(place).windows != windows) ++place;
    return place;
}

Outlook::Horizon& Outlook::record_of(std::int64_t windows) {
    const std::size_t place = place_of(windows);
    if (place < horizons_.size()) return horizons_.at(place);
    Horizon& oldest = *std::min_element(horizons_.begin(), horizons_.end(),
                                        [](const Horizon& a, const Horizon& b) { return a.asked < b.asked; });
    oldest.windows = windows;
    oldest.open.assign(static_cast<std::size_t>(windows), none);
    oldest.errors.clear();
    return oldest;
}

}  // namespace dynaplan::forecast
