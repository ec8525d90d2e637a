#include "forecast/arima/arima_kpss.hpp"

#include <cmath>
#include <numeric>
#include <vector>

namespace dynaplan::forecast {

std::size_t kpss_lags(KpssLags rule, std::size_t n) {
    const auto count = static_cast<double>(n);
    const double lags = rule == KpssLags::square_root ? 3.0 * std::sqrt(count) / 13.0
                                                      : 4.0 * std::sqrt(std::sqrt(count / 100.0));
    return static_cast<std::size_t>(lags);
}

double kpss_statistic(std::span<const double> series, std::size_t lags) {
    const auto n = static_cast<double>(series.size());
    const double mean = std::accumulate(series.begin(), series.end(), 0.0) / n;
    std::vector<double> about(series.begin(), series.end());
    double sum = 0.0;
    double squared_sums = 0.0;
    double long_run = 0.0;
    for (double& value : about) {
        value -= mean;
        sum += value;
        squared_sums += sum * sum;
        long_run += value * value;
    }
    for (std::size_t lag = 1; lag <= lags && lag < about.size(); ++lag) {
        double product = 0.0;
        for (std::size_t t = lag; t < about.size(); ++t) product += about[t] * about[t - lag];
        long_run += 2.0 * (1.0 - static_cast<double>(lag) / static_cast<double>(lags + 1)) * product;
    }
    return long_run > 0.0 ? squared_sums / (n * long_run) : 0.0;
}

}  // namespace dynaplan::forecast
