// The predictor that mixes others by what each would have been worth on this very series.
//
// It keeps the last `history` values. Its study is a rolling backtest (backtest.hpp) of every candidate over
// the latest of them: what counts is the pinball loss at the quantile, at the horizon in use, which is the
// longest that was asked for since the last study. The forecast is the mean of those of the candidates, each
// with a share that falls steeply with its loss: one that loses a tenth more counts a fifth as much, and who
// loses a sixth more than the best is left out. Quantiles are mixed in the same way.
//
// Why a mixture. Which candidate is best shows only in hindsight, and two that are about as good miss at
// different times. On recorded and simulated traffic the best single choice by the same backtests loses 1 to
// 6 % more than the best candidate, the mixture about as much as that one.
//
// Until the first study, at 32 values, the first candidate answers. After that a study is due whenever the
// number of values has grown by an eighth, or by an eighth of the full history. A study makes at most 200
// forecasts with each candidate: about a quarter of a second for two weeks of ten minutes, some milliseconds
// for the first ones. So `Studies::apart` is what a live planner wants.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "forecast/backtest.hpp"
#include "forecast/base/predictor.hpp"
#include "forecast/base/recent_values.hpp"
#include "forecast/outlook.hpp"

namespace dynaplan::forecast {

struct Candidate {
    std::string name;
    PredictorFactory make;
    // Takes part from so many values before the first evaluated one on: a seasonal model is not judged by
    // what it does before it has seen a season.
    std::int64_t points_least = 0;
};

struct AutoConfig {
    std::int64_t history = 3025;  // values; a week of ten minutes after the two that show the waves of weeks
    double quantile = 0.9;
};

// What a study found, for explanations.
struct Comparison {
    std::int64_t points = 0;     // values there were, 0 before the first study
    std::int64_t horizon = 0;    // windows ahead
    std::int64_t evaluated = 0;  // forecasts of each candidate
    std::vector<double> losses;  // pinball, by candidate, in the unit of the series; infinite: took no part

    template <class Archive>
    void archive(Archive& a) {
        a(points, horizon, evaluated, losses);
    }
};

class Auto final : public Predictor {
public:
    // The first candidate takes part from the first value on. The bound of all should be this one's.
    Auto(std::vector<Candidate> candidates, const AutoConfig& config, ForecastBound bound,
         Studies studies = Studies::when_asked);

    [[nodiscard]] bool study_due() const override;
    void study() override;

    [[nodiscard]] std::optional<double> own_quantile(std::int64_t windows, double quantile) override;

    [[nodiscard]] const Comparison& comparison() const { return comparison_; }
    // What each candidate counts for; together 1.
    [[nodiscard]] const std::vector<double>& shares() const { return shares_; }
    // One line: who forecasts, and why.
    [[nodiscard]] std::string reason() const override;

private:
    void take(double value) override;
    Result<double> forecast(std::int64_t windows) override;
    void archive_own(StateWriter& a) override;
    void archive_own(StateReader& a) override;

    [[nodiscard]] bool comparison_due() const;
    void compare();
    // By the losses of the last comparison.
    [[nodiscard]] std::vector<double> earned_shares() const;
    // A candidate that goes on from what `tested` has learnt, its errors included.
    [[nodiscard]] Outlook gone_on(std::size_t candidate, Outlook& tested) const;

    std::vector<Candidate> candidates_;
    AutoConfig config_;
    Studies studies_;
    RecentValues history_;
    std::int64_t horizon_ = 0;  // the longest asked for since the last study
    Comparison comparison_;
    std::vector<double> shares_;                 // by candidate
    std::vector<std::optional<Outlook>> mixed_;  // by candidate: those with a share
};

}  // namespace dynaplan::forecast
