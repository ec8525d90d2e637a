// ARIMA with orders that are found by a search: the reference planner's default predictor (specification,
// traffic and profiles 4.3). The parts, from the inside out:
//
//     arima_parameters   the unknowns of a model, and which models are refused
//     arima_state        the model as a state that moves, and where it starts
//     arima_likelihood   how likely a series is, with gradient; forecasts
//     quasi_newton       the way to the best unknowns; arima_starts: where it begins
//     arima_fit          the best model of one order
//     arima_kpss, arima_series   how often to difference, and doing and undoing it
//     arima_search       the orders, and the logarithmic scale
//
// Fewer than 5 values, and whatever goes wrong: the last value is the forecast. All values equal: that value.
// The search is the study (predictor.hpp). Between searches the coefficients follow each new value: a few
// steps from where they were, with the orders kept.
//
// What the reference does not do, and is off by default: searching again, when the values have doubled since
// the last search. The history is bounded here, the oldest values go. seasonal_arima has the waves of days.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "forecast/arima/arima_search.hpp"
#include "forecast/base/predictor.hpp"

namespace dynaplan::forecast {

struct ArimaConfig {
    ArimaSearch search = ArimaSearch::strict;
    bool log1p = false;
    Studies studies = Studies::when_asked;
    bool search_again = false;
    std::int64_t history_max = 4096;  // values
};
[[nodiscard]] ArimaConfig arima_config(const PlannerConfig& config);

class Arima final : public Predictor {
public:
    Arima(const ArimaConfig& config, ForecastBound bound);

    [[nodiscard]] bool study_due() const override;
    void study() override;

    // With the orders, scale and criterion of the last fit; empty until a search has found one.
    [[nodiscard]] const std::optional<ArimaModel>& model() const { return model_; }

private:
    [[nodiscard]] bool needs_model() const;  // enough values, and not all equal
    void take(double value) override;
    Result<double> forecast(std::int64_t windows) override;
    void archive_own(StateWriter& a) override { archive_members(a); }
    void archive_own(StateReader& a) override;

    template <class Archive>
    void archive_members(Archive& a) {
        a(history_, equal_, searched_at_, fitted_at_, overflowed_, model_);
    }

    ArimaConfig config_;
    ArimaRules rules_;
    std::vector<double> history_;    // finite and not negative
    std::int64_t equal_ = 0;         // how many of the latest values are the same
    std::int64_t searched_at_ = -1;  // points() at the last search
    std::int64_t fitted_at_ = -1;    // points() when the model last followed
    bool overflowed_ = false;        // the latest forecast was no number
    std::optional<ArimaModel> model_;
};

}  // namespace dynaplan::forecast
