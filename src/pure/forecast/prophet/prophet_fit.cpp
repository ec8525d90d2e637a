#include "forecast/prophet/prophet_fit.hpp"

#include <Eigen/Core>
#include <algorithm>
#include <array>
#include <cmath>
#include <limits>

#include "core/assert.hpp"
#include "forecast/prophet/lasso.hpp"

namespace dynaplan::forecast {

namespace {

using Eigen::Index;

// Specification, traffic and profiles 4.5: the priors, as they stand in the sum that is minimised.
constexpr double trend_variance = 25.0;
constexpr double wave_variance = 100.0;
constexpr double kink_scale = 0.05;
constexpr double sigma_least = 1e-10;
constexpr std::int64_t points_for_kinks = 6;
constexpr Index trend_columns = 2;

// Section 9: a relative change of sigma^2 that ends the turns. Nearly all fits need fewer than 100.
constexpr double settled = 1e-9;
constexpr int turns_most = 1000;

double scale_of(std::span<const double> values) {
    double largest = 0.0;
    for (const double v : values) largest = std::max(largest, std::abs(v));
    return largest > 0.0 ? largest : 1.0;
}

// The window as columns: line, waves, kinks, in this order, since the last ones alone have a price.
struct Problem {
    Eigen::MatrixXd columns;
    Eigen::VectorXd values;  // scaled
    Index free = 0;
    LassoVector precision;  // of the normal priors; 0 for the kinks

    Problem(const ProphetTerms& terms, std::span<const double> raw, double scale)
        : columns(terms.points(), trend_columns + terms.waves() + std::ssize(terms.kinks())),
          values(terms.points()),
          free{trend_columns + terms.waves()},
          precision{LassoVector::Zero(columns.cols())} {
        precision.head(trend_columns).setConstant(1.0 / trend_variance);
        precision.segment(trend_columns, terms.waves()).setConstant(1.0 / wave_variance);
        std::array<double, waves_most> waves{};
        for (Index i = 0; i < columns.rows(); ++i) {
            const double t = terms.time_at(i);
            values[i] = raw[static_cast<std::size_t>(i)] / scale;
            columns(i, 0) = t;
            columns(i, 1) = 1.0;
            terms.waves_at(i, waves);
            for (Index w = 0; w < terms.waves(); ++w) {
                columns(i, trend_columns + w) = waves[static_cast<std::size_t>(w)];
            }
            Index column = free;
            for (const std::int64_t kink : terms.kinks()) {
                columns(i, column++) = i > kink ? t - terms.time_at(kink) : 0.0;
            }
        }
    }

    // From the residuals themselves: the products of the columns would lose the digits of a good fit.
    [[nodiscard]] double residual_squares(const LassoVector& coefficients) const {
        Eigen::VectorXd residuals = values;
        for (Index i = 0; i < coefficients.size(); ++i) {
            if (coefficients[i] != 0.0) residuals -= coefficients[i] * columns.col(i);
        }
        return residuals.squaredNorm();
    }
    [[nodiscard]] double objective(const LassoVector& coefficients, double variance) const {
        const Index size = coefficients.size();
        return 0.5 * static_cast<double>(values.size()) * std::log(variance) +
               residual_squares(coefficients) / (2.0 * variance) + 2.0 * variance +
               0.5 * coefficients.cwiseAbs2().dot(precision.head(size)) +
               coefficients.tail(size - std::min(size, free)).cwiseAbs().sum() / kink_scale;
    }
};

struct Minimum {
    LassoVector coefficients;
    double variance = 1.0;
};

// Coefficients and variance in turns, from the given variance on, until it stays where it is.
Minimum descend(const Problem& problem, Lasso& lasso, double variance) {
    const auto n = static_cast<double>(problem.values.size());
    Minimum m;
    for (int turn = 0; turn < turns_most; ++turn) {
        m.coefficients = lasso.solve(variance * problem.precision, variance / kink_scale);
        // The positive root of 4 v^2 + n v - squares = 0, without a difference of near numbers.
        const double squares = problem.residual_squares(m.coefficients);
        const double next =
            std::max(2.0 * squares / (n + std::sqrt(n * n + 16.0 * squares)), sigma_least * sigma_least);
        const bool still = std::abs(next - variance) <= settled * variance;
        variance = next;
        if (still) break;
    }
    m.variance = variance;
    return m;
}

}  // namespace

double ProphetFit::value_at(const ProphetTerms& terms, std::int64_t index) const {
    const double t = terms.time_at(index);
    double value = slope * t + offset;
    const std::span<const std::int64_t> places = terms.kinks();
    for (std::size_t i = 0; i < kinks.size(); ++i) {
        if (index > places[i]) value += kinks[i] * (t - terms.time_at(places[i]));
    }
    std::array<double, waves_most> at{};
    terms.waves_at(index, at);
    for (std::size_t i = 0; i < waves.size(); ++i) value += waves[i] * at.at(i);
    return scale * value;
}

double neg_log_posterior(const ProphetTerms& terms, std::span<const double> values, const ProphetFit& fit) {
    const Problem problem{terms, values, fit.scale};
    LassoVector coefficients(problem.columns.cols());
    coefficients << fit.slope, fit.offset, Eigen::Map<const Eigen::VectorXd>(fit.waves.data(), terms.waves()),
        Eigen::Map<const Eigen::VectorXd>(fit.kinks.data(), std::ssize(fit.kinks));
    return problem.objective(coefficients, fit.sigma * fit.sigma);
}

ProphetFit fit_prophet(const ProphetTerms& terms, std::span<const double> values) {
    DYNAPLAN_ASSERT(std::ssize(values) == terms.points());
    ProphetFit fit;
    fit.scale = scale_of(values);
    fit.kinks.resize(terms.kinks().size());
    fit.waves.resize(static_cast<std::size_t>(terms.waves()));
    if (std::all_of(values.begin(), values.end(), [&](double v) { return v == values.front(); })) {
        fit.offset = values.front() / fit.scale;
        fit.sigma = sigma_least;
        return fit;
    }
    const Problem problem{terms, values, fit.scale};
    const LassoMatrix gram = problem.columns.transpose() * problem.columns;
    const LassoVector moments = problem.columns.transpose() * problem.values;

    Lasso line{gram.topLeftCorner(problem.free, problem.free), moments.head(problem.free), problem.free};
    Minimum best = descend(problem, line, 1.0);
    if (terms.points() >= points_for_kinks) {
        Lasso lasso{gram, moments, problem.free};
        const double of_line = best.variance;
        double lowest = std::numeric_limits<double>::infinity();
        for (const double start : {1.0, of_line / 1e2, of_line / 1e6}) {
            Minimum found = descend(problem, lasso, start);
            const double objective = problem.objective(found.coefficients, found.variance);
            if (!(objective < lowest)) continue;
            lowest = objective;
            best = std::move(found);
        }
    }
    const LassoVector& found = best.coefficients;
    fit.slope = found[0];
    fit.offset = found[1];
    std::copy(found.begin() + trend_columns, found.begin() + problem.free, fit.waves.begin());
    std::copy(found.begin() + problem.free, found.end(), fit.kinks.begin());
    fit.sigma = std::sqrt(best.variance);
    return fit;
}

}  // namespace dynaplan::forecast
