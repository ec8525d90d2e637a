// The predictors by name: `load_predictor`, and what `auto` mixes.
#include <utility>
#include <vector>

#include "core/assert.hpp"
#include "forecast/arima/arima.hpp"
#include "forecast/arima/seasonal_arima.hpp"
#include "forecast/auto.hpp"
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

// The one that answers before there is anything to compare stands first. ARIMA takes part twice, also with
// the waves of days and weeks, where the history is long enough to see them.
std::vector<Candidate> candidates(const PlannerConfig& c) {
    const ForecastBound bound = c.forecast_bound();
    std::vector<Candidate> all{
        {"kalman", [c, bound](Studies) { return std::make_unique<Kalman>(kalman_config(c), bound); }},
        {"constant", [bound](Studies) { return std::make_unique<Constant>(bound); }},
        {"arima", [c, bound](Studies s) { return std::make_unique<Arima>(searching_again(c, s), bound); }},
        {"prophet", [c](Studies) { return make_prophet(c); }}};
    const std::int64_t days = SeasonalArima::points_least(c.throughput_adjustment_interval);
    if (days <= arima_history_most)
        all.push_back({"arima with waves", [c](Studies s) { return make_seasonal_arima(c, s); }, days});
    return all;
}

}  // namespace

std::unique_ptr<Predictor> make_predictor(const PlannerConfig& c) {
    const ForecastBound bound = c.forecast_bound();
    switch (c.load_predictor) {
        case LoadPredictor::constant: return std::make_unique<Constant>(bound);
        case LoadPredictor::arima: return make_arima(c, studies_of(c));
        case LoadPredictor::kalman: return std::make_unique<Kalman>(kalman_config(c), bound);
        case LoadPredictor::prophet: return make_prophet(c);
        case LoadPredictor::choose:
            return std::make_unique<Auto>(candidates(c), AutoConfig{}, bound, studies_of(c));
    }
    DYNAPLAN_ASSERT(false);
}

}  // namespace dynaplan::forecast
