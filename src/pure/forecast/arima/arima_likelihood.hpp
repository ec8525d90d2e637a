// The exact Gaussian likelihood of ARMA models for one series, by a Kalman filter that knows their structure
// (specification, traffic and profiles 9; the state is that of arima_state.hpp). w_t is observed without
// noise, so after each observation the first row and column of the state's covariance vanish and the step to
// the next value is a shift. With F = P[0][0], the innovation v = w_t - a[0] and the gain g[i] = P[i+1][0] /
// F:
//
//     a'[i]    = phi_{i+1} w_t + a[i+1] + g[i] v
//     P'[i][j] = P[i+1][j+1] - g[i] g[j] F + theta_i theta_j
//
// Once F has come to 1 and g to theta, P stands still and is left alone.
//
// The variance of e and the mean are at their best values for the given unknowns: the variance is
// sum(v^2 / F) / m; for the mean the series and a series of ones pass the same filter, innovations a and b,
// and it is sum(a b / F) / sum(b^2 / F). So neither is an unknown of the search, and the gradient needs no
// derivative of them (envelope theorem).
//
// The gradient comes from a second pass, backwards through the same steps: each carries the derivatives of
// the result by the state and covariance after it to those before it (adjoint differentiation), at the cost
// of about one more pass, whatever the number of unknowns. Only the start of the filter is differentiated
// forwards.
//
// Values should be of moderate size (arima_series.hpp): nothing here guards against overflow.
#pragma once

#include <span>
#include <vector>

#include "forecast/arima/arima_parameters.hpp"
#include "forecast/arima/quasi_newton.hpp"

namespace dynaplan::forecast {

struct ArmaScore {
    Height height;  // -log L / m and its gradient; infinite where rounding has eaten the model
    double mean = 0.0;
    double variance = 0.0;  // of e
};

class ArmaLikelihood {
public:
    // The series stays where it is; it is not empty.
    explicit ArmaLikelihood(std::span<const double> series);

    ArmaScore score(const ArmaOrder&, const Unknowns&);

    // `ahead` receives the forecasts of the values that follow the series.
    void predict(const ArmaOrder&, const Unknowns&, double mean, std::span<double> ahead);

    // What the pass forwards keeps of a step for the one backwards.
    struct Step {
        double data = 0.0;                          // innovation of the series
        double ones = 0.0;                          // and of the series of ones
        double variance = 1.0;                      // F
        std::array<double, arma_order_max> gain{};  // g
    };

private:
    std::span<const double> series_;
    double average_;  // taken off where the model has a mean, so that no digits are lost on it
    std::vector<Step> steps_;
};

}  // namespace dynaplan::forecast
