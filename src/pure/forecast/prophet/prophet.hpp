// The Prophet predictor: a line with few kinks, and daily, weekly and yearly waves once the window spans two
// days, two weeks or two years (specification, traffic and profiles 4.5). It looks at the last `window`
// values only; with the default window and interval (50 x 180 s) no wave is ever active and it is a straight
// line.
//
// Fewer than 5 values: the last one. All equal: that value. log1p: the model runs on log1p(max(0, value)) and
// the forecast is expm1 of its own. A forecast is never below 0. An infinite value (taken only under
// ForecastBound::none) makes every forecast fail until it has left the window.
//
// The first forecast after a new value fits the model afresh: about 0.2 ms for 50 points, 1.5 ms for 2,000,
// 5 ms for 5,000. Further ones, for any number of windows ahead, only evaluate it.
#pragma once

#include <cstdint>
#include <optional>

#include "core/units.hpp"
#include "forecast/base/predictor.hpp"
#include "forecast/base/recent_values.hpp"
#include "forecast/prophet/prophet_fit.hpp"
#include "forecast/prophet/prophet_terms.hpp"

namespace dynaplan::forecast {

struct ProphetConfig {
    std::int64_t window = 50;  // points, not seconds
    Seconds step{180.0};       // from one value to the next: the throughput interval
    bool log1p = false;
};

class Prophet final : public Predictor {
public:
    Prophet(const ProphetConfig& config, ForecastBound bound);

private:
    void take(double value) override;
    Result<double> forecast(std::int64_t windows) override;
    // The model follows from the window, bit for bit, and is not part of the state.
    void archive_own(StateWriter& a) override { a(window_); }
    void archive_own(StateReader& a) override {
        a(window_);
        model_.reset();
    }

    struct Model {
        ProphetTerms terms;
        ProphetFit fit;
    };

    ProphetConfig config_;
    RecentValues window_;  // on the model's scale
    std::optional<Model> model_;
};

}  // namespace dynaplan::forecast
