#include "forecast/arima/seasonal_arima.hpp"

#include <Eigen/Cholesky>
#include <Eigen/Core>
#include <algorithm>
#include <array>
#include <cmath>
#include <span>

namespace dynaplan::forecast {

namespace {

constexpr Seconds span_least{2.0 * 86'400.0};
constexpr std::int64_t growth_part = 4;
constexpr int columns_most = 2 + waves_most;  // constant, slope, waves

using Vector = Eigen::Matrix<double, Eigen::Dynamic, 1, 0, columns_most, 1>;
using Matrix = Eigen::Matrix<double, Eigen::Dynamic, Eigen::Dynamic, 0, columns_most, columns_most>;

// Least squares, with so little ridge that it only matters where the columns do not tell the waves apart.
std::vector<double> heights_of(const ProphetTerms& terms, std::span<const double> values, double scale) {
    constexpr double ridge = 1e-6;
    const Eigen::Index columns = 2 + terms.waves();
    Matrix products = Matrix::Zero(columns, columns);
    Vector moments = Vector::Zero(columns);
    std::array<double, waves_most> waves{};
    Vector row(columns);
    for (std::int64_t i = 0; i < terms.points(); ++i) {
        terms.waves_at(i, waves);
        row[0] = 1.0;
        row[1] = terms.time_at(i);
        std::copy_n(waves.begin(), terms.waves(), row.begin() + 2);
        products.selfadjointView<Eigen::Lower>().rankUpdate(row);
        moments += values[static_cast<std::size_t>(i)] / scale * row;
    }
    products.diagonal().array() += ridge * static_cast<double>(terms.points());
    const Vector solved = products.selfadjointView<Eigen::Lower>().ldlt().solve(moments);
    std::vector<double> heights;
    for (Eigen::Index i = 2; i < columns; ++i) heights.push_back(scale * solved[i]);
    return heights;
}

ArimaConfig config_of_rest(ArimaConfig config) {
    config.studies = Studies::apart;  // ours are its studies
    config.log1p = false;
    return config;
}

}  // namespace

SeasonalArima::SeasonalArima(const SeasonalArimaConfig& config, ForecastBound bound)
    : Predictor{bound, config.arima.studies}, config_{config}, history_{config.arima.history_max} {
    rest_.emplace(config_of_rest(config_.arima), ForecastBound::zero);
}

std::int64_t SeasonalArima::points_least(Seconds step) {
    return static_cast<std::int64_t>(std::ceil(span_least / step)) + 1;
}

void SeasonalArima::take(double value) {
    // A value that is none has a place in time all the same.
    if (!std::isfinite(value)) value = history_.size() > 0 ? history_.all().back() : 0.0;
    value = std::max(0.0, value);
    if (config_.arima.log1p) value = std::log1p(value);
    history_.add(value);
    rest_->add(value - wave_at(points() - 1) + waves_.lift);
}

Result<double> SeasonalArima::forecast(std::int64_t windows) {
    const Result<double> rest = rest_->predict(windows);
    if (!rest) return rest;
    const double value = *rest - waves_.lift + wave_at(points() - 1 + windows);
    return std::max(0.0, config_.arima.log1p ? std::expm1(value) : value);
}

bool SeasonalArima::waves_due() const {
    const std::int64_t fitted_at = waves_.first + waves_.points;
    return history_.size() >= points_least(config_.step) &&
           points() >= fitted_at + std::min(fitted_at, config_.arima.history_max) / growth_part;
}

bool SeasonalArima::study_due() const { return waves_due() || rest_->study_due(); }

void SeasonalArima::study() {
    if (waves_due()) fit_waves();
    if (rest_->study_due()) rest_->study();
}

void SeasonalArima::fit_waves() {
    const std::span<const double> values = history_.all();
    waves_ = {
        .first = points() - std::ssize(values), .points = std::ssize(values), .lift = 0.0, .heights = {}};
    terms_.emplace(waves_.points, waves_.first, config_.step);
    const double largest = *std::max_element(values.begin(), values.end());
    if (largest > 0.0) waves_.heights = heights_of(*terms_, values, largest);

    std::vector<double> left;
    for (std::int64_t i = 0; i < waves_.points; ++i) {
        left.push_back(values[static_cast<std::size_t>(i)] - wave_at(waves_.first + i));
    }
    // Twice what is needed so far: what comes may lie lower.
    waves_.lift = 2.0 * std::max(0.0, -*std::min_element(left.begin(), left.end()));
    rest_.emplace(config_of_rest(config_.arima), ForecastBound::zero);
    for (const double value : left) rest_->add(value + waves_.lift);
}

double SeasonalArima::wave_at(std::int64_t number) const {
    if (waves_.heights.empty()) return 0.0;
    std::array<double, waves_most> waves{};
    terms_->waves_at(number - waves_.first, waves);
    double sum = 0.0;
    for (std::size_t i = 0; i < waves_.heights.size(); ++i) sum += waves_.heights[i] * waves.at(i);
    return sum;
}

void SeasonalArima::archive_own(StateReader& a) {
    archive_members(a);
    terms_.reset();
    if (waves_.points >= 2 && waves_.first >= 0) terms_.emplace(waves_.points, waves_.first, config_.step);
    if (waves_.heights.size() != static_cast<std::size_t>(terms_ ? terms_->waves() : 0)) {
        if (!waves_.heights.empty()) a.fail();
        waves_.heights.clear();
    }
}

}  // namespace dynaplan::forecast
