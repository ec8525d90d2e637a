// How well a predictor would have done on a series that is known: it gets the values one after the other, as
// it would have live, and its forecasts are held against what came.
//
// The work is cut into steps, one forecast each, so that a caller can show how far it is and measure what a
// fit takes (there is no clock here):
//
//     Backtest test{series, factory, {.horizon = 3, .first = 100}};
//     while (!test.done()) test.step();
//     test.score().pinball() ...
//
// Quantiles come from an Outlook around the predictor, so they are what a planner would have been told. Some
// forecasts are made for values before the first evaluated one, so that errors are known when it comes.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

#include "forecast/base/predictor.hpp"
#include "forecast/outlook.hpp"

namespace dynaplan::forecast {

using PredictorFactory = std::function<std::unique_ptr<Predictor>(Studies)>;

struct BacktestConfig {
    std::int64_t horizon = 1;  // windows ahead
    double quantile = 0.9;     // whose forecast is provisioned for
    std::int64_t first = 0;    // index of the first value that is evaluated
    // From one forecast value to the next. Predictors that fit when they are asked fit once for each, so the
    // cost falls with the stride; every value is learnt from all the same.
    std::int64_t stride = 1;
};

// Means over the evaluated values, in the unit of the series where nothing else is said.
struct BacktestScore {
    std::int64_t evaluated = 0;
    std::int64_t zeros = 0;   // of them; they have no relative error and do not count in `mape`
    std::int64_t failed = 0;  // of them: the predictor had no answer, the last value stood in
    double mape = 0.0;        // |value - forecast| / value; a share
    double coverage = 0.0;    // share of values at or below the forecast of the quantile
    double surplus = 0.0;     // by how much that forecast was above the value, 0 where it was not
    double shortage = 0.0;    // and below it

    double quantile = 0.9;  // the one that was asked for

    // The loss that the true quantile makes smallest.
    [[nodiscard]] double pinball() const { return quantile * shortage + (1.0 - quantile) * surplus; }
    // What it costs to provision for the forecast of the quantile: each unit of demand that found no capacity
    // counts as much as `price` units of capacity that found no demand.
    [[nodiscard]] double cost(double price = 10.0) const { return surplus + price * shortage; }
};

class Backtest {
public:
    // NaN in the series counts as 0; infinite values are no forecast's business and are not evaluated.
    Backtest(std::vector<double> series, const PredictorFactory& make, const BacktestConfig& config);

    [[nodiscard]] std::int64_t steps() const { return steps_; }  // in all
    [[nodiscard]] std::int64_t steps_done() const { return done_; }
    [[nodiscard]] bool done() const { return done_ == steps_; }
    // Learns up to the next forecast and makes it. Only while not done.
    void step();

    // The forecast of the last step: for which value, the most likely one, and that of the quantile.
    struct Told {
        std::int64_t index = 0;
        double middle = 0.0;
        double provisioned = 0.0;
    };
    [[nodiscard]] const Told& told() const { return told_; }
    [[nodiscard]] BacktestScore score() const;
    // Once done: the outlook that was tested, with all values learnt and its errors known.

private:
    void learn(std::int64_t values);  // the first so many

    std::vector<double> series_;
    BacktestConfig config_;
    Outlook outlook_;
    std::int64_t before_ = 0;  // steps before the first evaluated value
    std::int64_t steps_ = 0;
    std::int64_t done_ = 0;
    std::int64_t learnt_ = 0;  // values that the predictor has seen
    Told told_;
    BacktestScore sums_;
};

}  // namespace dynaplan::forecast
