// The most likely ARMA model of a given order for a series, and its forecasts. All figures of a fit are in
// the unit of the history from which the series was made (logarithmic where log1p was asked for), so that
// they stay right when values are added.
#pragma once

#include <array>
#include <limits>
#include <optional>
#include <span>

#include "forecast/arima/arima_likelihood.hpp"
#include "forecast/arima/arima_parameters.hpp"
#include "forecast/arima/arima_series.hpp"
#include "forecast/arima/arima_starts.hpp"
#include "forecast/arima/quasi_newton.hpp"

namespace dynaplan::forecast {

struct ArmaFit {
    ArmaOrder order;
    Unknowns unknowns{};
    Curvature curvature{};   // of the likelihood around them: the next fit begins with it
    double mean = 0.0;       // of the differenced series; 0 without a constant
    double deviation = 0.0;  // of e, the error of a forecast of one value
    double log_likelihood = -std::numeric_limits<double>::infinity();

    template <class Archive>
    void archive(Archive& a) {
        a(order, unknowns, curvature, mean, deviation, log_likelihood);
    }
};

// Fits of any order to one series, which stays where it is.
class ArmaFitter {
public:
    // Models with a root that is not beyond this modulus are refused.
    ArmaFitter(const ArimaSeries& series, double root_modulus_least);

    // The highest peak of those to which several starts lead and that are not refused. The starts: the
    // regression's, zeros, `near` (a fit of a neighbouring order, when there is one) and `scattered` more.
    std::optional<ArmaFit> fit(const ArmaOrder&, const ArmaFit* near, std::size_t scattered);

private:
    const ArimaSeries& series_;
    double root_modulus_least_;
    ArmaLikelihood likelihood_;
    RegressionStarts about_mean_;
    RegressionStarts about_zero_;
};

// Enough scattered starts for a search over many orders, and for the one model that matters.
inline constexpr std::size_t starts_few = 1;
inline constexpr std::size_t starts_many = 10;

// The same order for a series that has changed a little: from the fit's own place, `steps` steps at most.
// False, and the fit as it was, where the old place is not possible any more.
bool refit(ArmaFit&, const ArimaSeries&, std::size_t steps);

// The values that follow the history, in its own unit; infinite where they overflow.
void forecast_ahead(const ArmaFit&, const ArimaSeries&, std::span<double> ahead);

}  // namespace dynaplan::forecast
