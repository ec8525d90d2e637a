#include "forecast/arima/arima_starts.hpp"

#include <Eigen/Cholesky>
#include <Eigen/Core>
#include <algorithm>
#include <cmath>
#include <vector>

namespace dynaplan::forecast {
namespace {

// The coefficients of an autoregression of this order by the Yule-Walker equations, which the Levinson
// recursion solves; stationary whatever the series.
std::vector<double> autoregression(std::span<const double> series, std::size_t order) {
    std::vector<double> covariance(order + 1);
    for (std::size_t lag = 0; lag <= order; ++lag) {
        for (std::size_t t = lag; t < series.size(); ++t) covariance[lag] += series[t] * series[t - lag];
    }
    std::vector<double> a;
    double variance = covariance[0];
    for (std::size_t n = 0; n < order && variance > 0.0; ++n) {
        double unexplained = covariance[n + 1];
        for (std::size_t i = 0; i < n; ++i) unexplained -= a[i] * covariance[n - i];
        const double partial = unexplained / variance;
        const std::vector<double> before = a;
        for (std::size_t i = 0; i < n; ++i) a[i] -= partial * before[n - 1 - i];
        a.push_back(partial);
        variance *= 1.0 - partial * partial;
    }
    return a;
}

std::vector<double> residuals_of(std::span<const double> series, std::span<const double> autoregression) {
    std::vector<double> residuals(series.begin(), series.end());
    for (std::size_t t = 0; t < series.size(); ++t) {
        for (std::size_t i = 0; i < std::min(autoregression.size(), t); ++i) {
            residuals[t] -= autoregression[i] * series[t - 1 - i];
        }
    }
    return residuals;
}

}  // namespace

RegressionStarts::RegressionStarts(std::span<const double> series, double mean) {
    std::vector<double> about(series.begin(), series.end());
    for (double& value : about) value -= mean;
    const auto n = static_cast<double>(about.size());
    const auto long_order = static_cast<std::size_t>(std::min(n / 4.0, 10.0 * std::log10(n)));
    const std::vector<double> residuals = residuals_of(about, autoregression(about, long_order));
    std::array<double, columns> row{};
    for (std::size_t t = arma_order_max; t < about.size(); ++t) {
        row[0] = about[t];
        for (std::size_t i = 1; i <= arma_order_max; ++i) {
            row[i] = about[t - i];
            row[arma_order_max + i] = residuals[t - i];
        }
        for (std::size_t i = 0; i < columns; ++i) {
            for (std::size_t j = 0; j <= i; ++j) products_[i][j] += row[i] * row[j];
        }
    }
}

Unknowns RegressionStarts::start(const ArmaOrder& order) const {
    constexpr double ridge = 1e-9;  // a short series leaves fewer equations than unknowns
    constexpr auto most = static_cast<int>(unknowns_max);
    std::array<std::size_t, unknowns_max> column{};
    for (std::size_t i = 0; i < order.p(); ++i) column[i] = 1 + i;
    for (std::size_t i = 0; i < order.q(); ++i) column[order.p() + i] = 1 + arma_order_max + i;
    const std::size_t n = order.p() + order.q();
    const auto size = static_cast<Eigen::Index>(n);
    Eigen::Matrix<double, Eigen::Dynamic, Eigen::Dynamic, 0, most, most> square(size, size);
    Eigen::Matrix<double, Eigen::Dynamic, 1, 0, most, 1> right(size);
    for (std::size_t i = 0; i < n; ++i) {
        const auto row = static_cast<Eigen::Index>(i);
        right(row) = products_[column[i]][0];
        for (std::size_t j = 0; j <= i; ++j) {
            square(row, static_cast<Eigen::Index>(j)) =
                products_[column[i]][column[j]] * (i == j ? 1.0 + ridge : 1.0);
        }
    }
    square.ldlt().solveInPlace(right);
    ArmaCoefficients c;
    for (std::size_t i = 0; i < n; ++i) {
        const double solved = right(static_cast<Eigen::Index>(i));
        (i < order.p() ? c.ar[i] : c.ma[i - order.p()]) = std::isfinite(solved) ? solved : 0.0;
    }
    return unknowns_near(order, c);
}

Unknowns start_from(const ArmaOrder& from, const Unknowns& x, const ArmaOrder& to) {
    Unknowns start{};
    std::copy_n(x.begin(), std::min(from.p(), to.p()), start.begin());
    std::copy_n(x.begin() + from.ar, std::min(from.q(), to.q()), start.begin() + to.ar);
    return start;
}

// Multiples of 1/g, 1/g^2, ... modulo 1 with g^11 = g + 1: what the golden ratio is in one dimension, for
// ten.
Unknowns scattered_start(const ArmaOrder& order, std::size_t index) {
    constexpr double g = 1.0682971889208412;
    constexpr double reach = 1.5;
    Unknowns x{};
    double step = 1.0;
    for (std::size_t i = 0; i < order.p() + order.q(); ++i) {
        step /= g;
        const double multiple = static_cast<double>(index + 1) * step;
        x[i] = reach * (2.0 * (multiple - std::floor(multiple)) - 1.0);
    }
    return x;
}

}  // namespace dynaplan::forecast
