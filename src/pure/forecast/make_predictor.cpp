// The predictors by name in `load_predictor`.
#include "core/assert.hpp"
#include "forecast/arima/arima.hpp"
#include "forecast/arima/seasonal_arima.hpp"
#include "forecast/constant.hpp"
#include "forecast/kalman.hpp"
#include "forecast/prophet/prophet.hpp"

namespace dynaplan::forecast {

namespace {

// Values that ARIMA looks at where it searches again and again: two weeks of ten minutes, and one more, from
// which on the waves of weeks are seen. A search among so many takes some 50 ms.
constexpr std::int64_t arima_history_most = 2017;

Studies studies_of(const PlannerConfig& c) {
    return c.policy.forecast_study == ForecastStudy::apart ? Studies::apart : Studies::when_asked;
}

ArimaConfig searching_again(const PlannerConfig& c, Studies studies) {
    ArimaConfig config = arima_config(c);
    config.studies = studies;
    config.search_again = true;
    config.history_max = arima_history_most;
    return config;
}

std::unique_ptr<Predictor> make_seasonal_arima(const PlannerConfig& c, Studies studies) {
    const SeasonalArimaConfig config{searching_again(c, studies), c.throughput_adjustment_interval};
    return std::make_unique<SeasonalArima>(config, c.forecast_bound());
}

// The reference's knows no waves, and searches once for good.
std::unique_ptr<Predictor> make_arima(const PlannerConfig& c, Studies studies) {
    if (c.policy.arima_search == ArimaSearch::strict) return make_seasonal_arima(c, studies);
    ArimaConfig config = arima_config(c);
    config.studies = studies;
    return std::make_unique<Arima>(config, c.forecast_bound());
}

std::unique_ptr<Predictor> make_prophet(const PlannerConfig& c) {
    const ProphetConfig config{c.prophet_window_size, c.throughput_adjustment_interval,
                               c.load_predictor_log1p};
    return std::make_unique<Prophet>(config, c.forecast_bound());
}

}  // namespace

std::unique_ptr<Predictor> make_predictor(const PlannerConfig& c) {
    const ForecastBound bound = c.forecast_bound();
    switch (c.load_predictor) {
        case LoadPredictor::constant: return std::make_unique<Constant>(bound);
        case LoadPredictor::arima: return make_arima(c, studies_of(c));
        case LoadPredictor::kalman: return std::make_unique<Kalman>(kalman_config(c), bound);
        case LoadPredictor::prophet: return make_prophet(c);
    }
    DYNAPLAN_ASSERT(false);
}

}  // namespace dynaplan::forecast
