// The two factors of the margin: the measured error, and the gain.
#include <cmath>
#include <cstddef>

#include <doctest/doctest.h>

#include "plan/pipeline/decide/error_budget.hpp"
#include "plan/pipeline/demand/forecast_score.hpp"

namespace dynaplan::plan::pipeline {
namespace {

constexpr double prior_error = 0.05;

// Scores the same forecasts against a load for some time.
void score_for(ForecastScore& score, int seconds, double load, const Forecasts& forecasts) {
    for (int t = 0; t < seconds; t += 5) score.add(load, forecasts, std::size_t{26}, 5.0, prior_error);
}

// Serves 100 requests/s, of which a share that depends on the gain is late.
template <class Late>
double gain_after(ErrorBudget& budget, int seconds, const Late& late) {
    const PlannerConfig config;
    for (int t = 0; t < seconds; t += 5)
        budget.measure(5.0, 500.0, {late(budget.gain(Role::decode, config)), 0.0}, Role::decode, config);
    return budget.gain(Role::decode, config);
}

TEST_CASE("margin: the error begins at its prior, follows the load, and ignores most of a jump") {
    ForecastScore score;
    CHECK(score.error(prior_error) == prior_error);
    score_for(score, 6 * 3600, 10.0, {.level = 9.0});
    const double settled = score.error(prior_error);
    CHECK(settled == doctest::Approx(0.09).epsilon(0.005));
    score_for(score, 130, 30.0, {.level = 9.0});
    CHECK(score.error(prior_error) < 1.2 * settled);
    score_for(score, 600, 0.0, {});
    CHECK(score.error(prior_error) < 1.2 * settled);
    score_for(score, 3600, 1e6, {});
    CHECK(score.error(prior_error) <= 0.25);
}

TEST_CASE("margin: a trend or a period counts only while it predicts better than the level") {
    ForecastScore score;
    score_for(score, 900, 10.0, {.level = 10.0, .trend = 13.0});
    CHECK_FALSE(score.trend_counts());
    CHECK(score.period_counts());
    score_for(score, 900, 13.0, {.level = 10.0, .trend = 13.0, .period = 20.0});
    CHECK(score.trend_counts());
    CHECK_FALSE(score.period_counts());
}

TEST_CASE("margin: the gain settles where the misses meet the budget, from either side") {
    for (const double enough : {1.0, 4.0}) {
        const auto late = [&](double gain) { return 0.01 * std::exp(enough - gain); };
        ErrorBudget budget;
        CHECK(late(gain_after(budget, 48 * 3600, late)) == doctest::Approx(0.01).scale(0.0).epsilon(0.1));
    }
}

TEST_CASE("margin: one incident is charged only so much, and the gain stays bounded") {
    ErrorBudget budget;
    const double before = gain_after(budget, 6 * 3600, [](double) { return 0.01; });
    CHECK(gain_after(budget, 300, [](double) { return 1.0; }) < before + 1.5);
    CHECK(gain_after(budget, 24 * 3600, [](double) { return 1.0; }) <= 6.0);
    CHECK(gain_after(budget, 72 * 3600, [](double) { return 0.0; }) > 0.0);
}

TEST_CASE("margin: forecast_quantile and target_utilization fix the gain") {
    ErrorBudget budget;
    gain_after(budget, 3600, [](double) { return 1.0; });
    PlannerConfig config;
    config.target_utilization = 70.0;
    CHECK(budget.gain(Role::decode, config) == ErrorBudget{}.gain(Role::decode, PlannerConfig{}));
    config.forecast_quantile = 0.9;
    CHECK(budget.gain(Role::decode, config) == doctest::Approx(1.6).epsilon(0.01));
}

}  // namespace
}  // namespace dynaplan::plan::pipeline
