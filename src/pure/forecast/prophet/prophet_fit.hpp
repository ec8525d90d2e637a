// The most likely Prophet model of one window of values (specification, traffic and profiles 4.5 and 9).
//
// With y = value / scale, t in [0, 1] and r the residuals, minimised is
//
//     n ln(sigma) + sum r^2 / (2 sigma^2) + 2 sigma^2 + (slope^2 + offset^2) / 50 + sum |kink| / 0.05
//         + sum wave^2 / 200
//
// For a given sigma that is least squares with a price on the kinks (lasso.hpp), for given coefficients sigma
// has a closed form, and the two take turns. The whole can have several minima, from few kinks and a large
// sigma to many and a small one, with very different forecasts: the descent starts at three values of sigma,
// and the lowest end counts. The result depends on nothing but the window, so nothing of it has to be kept
// with a predictor's state.
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "forecast/prophet/prophet_terms.hpp"

namespace dynaplan::forecast {

struct ProphetFit {
    double scale = 1.0;         // the largest magnitude in the window; all below are in its units
    double slope = 0.0;         // per window length, before the first kink
    double offset = 0.0;        // the trend at the oldest point
    std::vector<double> kinks;  // change of the slope at each of terms.kinks(); exact zeros
    std::vector<double> waves;  // as terms.waves_at() orders them
    double sigma = 1.0;         // deviation of the noise, at least 1e-10

    // The model's value at an index of the window or beyond, in the unit of the series; beyond the window the
    // last slope goes on.
    [[nodiscard]] double value_at(const ProphetTerms& terms, std::int64_t index) const;
};

// What is minimised, for any parameters.
[[nodiscard]] double neg_log_posterior(const ProphetTerms& terms, std::span<const double> values,
                                       const ProphetFit& fit);

// At least 5 finite values. With 5 there are as many coefficients as points, and no minimum: then no kink is
// allowed. Equal values are that constant, without a fit.
[[nodiscard]] ProphetFit fit_prophet(const ProphetTerms& terms, std::span<const double> values);

}  // namespace dynaplan::forecast
