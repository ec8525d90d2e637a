// The orders of an ARIMA model for a history: how often it is differenced, how many terms of either kind the
// model has, and whether a constant. The stepwise search of Hyndman and Khandakar (2008), with options
// (specification, traffic and profiles 4.3).
#pragma once

#include <cstddef>
#include <cstdint>
#include <limits>
#include <optional>
#include <span>

#include "core/policy.hpp"
#include "forecast/arima/arima_fit.hpp"
#include "forecast/arima/arima_kpss.hpp"
#include "forecast/arima/arima_series.hpp"

namespace dynaplan::forecast {

enum class ArimaCriterion : std::uint8_t { aic, aicc };
enum class ArimaMove : std::uint8_t { first_better, best_of_round };

struct ArimaRules {
    KpssLags kpss_lags = KpssLags::square_root;
    ArimaCriterion criterion = ArimaCriterion::aicc;
    ArimaMove move = ArimaMove::best_of_round;
    std::int32_t terms_max = 5;        // p + q
    double root_modulus_least = 1.01;  // models with a root nearer to 1 are refused
};
ArimaRules rules_of(ArimaSearch);

struct ArimaModel {
    Differencing differencing;
    ArmaFit fit;
    double criterion = std::numeric_limits<double>::infinity();  // the smaller, the better

    template <class Archive>
    void archive(Archive& a) {
        a(differencing, fit, criterion);
    }
};

// -2 log L + 2 k, where k counts the coefficients, the constant and the variance; aicc adds 2 k (k + 1) / (m
// - k - 1).
double criterion_of(ArimaCriterion, const ArmaOrder&, double log_likelihood, std::size_t values);

// The search on one scale; the d of the differencing is found by the test. Nothing when no model can be
// fitted. The history has 5 values at least, and they are not all equal.
std::optional<ArimaModel> search_orders(std::span<const double> history, Differencing, const ArimaRules&);

// The model that a history gets. One on the plain scale without a single term forecasts a flat line: then the
// search is done once more on the logarithmic scale, and what comes of it is kept (the collapse of traffic
// and profiles 4.3).
std::optional<ArimaModel> choose_model(std::span<const double> history, bool log1p, const ArimaRules&);

// The coefficients follow a history that has got `added` new values since the last fit; the orders stay.
void follow(ArimaModel&, const ArimaSeries&, ArimaCriterion, std::int64_t added);

// Whether a model that was read from somewhere can be one for a history of so many values.
bool possible(const ArimaModel&, std::size_t stored);

}  // namespace dynaplan::forecast
