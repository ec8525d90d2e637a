// ARIMA around the waves of days, weeks and years (a dynamic harmonic regression): for traffic whose days
// look alike, and whose departures from the usual day last for a while.
//
// The waves are those that Prophet would fit (prophet_terms.hpp): daily ones from two days of values on,
// weekly ones from two weeks on. They are found by least squares over the history, beside a straight line;
// ARIMA forecasts what they leave, and they are added again. Shorter histories have no waves, and this is
// ARIMA.
//
// Why not seasonal differences, ARIMA(p,d,q)(0,1,0)[m]: they take yesterday's noise into every forecast. On
// recorded traffic plain ARIMA was preferred to them every time, and on simulated days with different
// weekends they lost up to twice as much. This form lost less than Prophet over as many values, at a third of
// its time.
//
// The study fits the waves anew whenever the values have grown by a quarter, or by a quarter of the full
// history, and has ARIMA search its orders: some 50 ms for two weeks of ten minutes.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "core/units.hpp"
#include "forecast/arima/arima.hpp"
#include "forecast/base/predictor.hpp"
#include "forecast/base/recent_values.hpp"
#include "forecast/prophet/prophet_terms.hpp"

namespace dynaplan::forecast {

struct SeasonalArimaConfig {
    ArimaConfig
        arima;  // its log1p and history_max are those of the whole; its studies those of this predictor
    Seconds step{180.0};  // from one value to the next: the throughput interval
};

class SeasonalArima final : public Predictor {
public:
    SeasonalArima(const SeasonalArimaConfig& config, ForecastBound bound);

    [[nodiscard]] bool study_due() const override;
    void study() override;

    // So many values show the first waves.
    [[nodiscard]] static std::int64_t points_least(Seconds step);

private:
    void take(double value) override;
    Result<double> forecast(std::int64_t windows) override;
    void archive_own(StateWriter& a) override { archive_members(a); }
    void archive_own(StateReader& a) override;

    template <class Archive>
    void archive_members(Archive& a) {
        a(history_, waves_);
        rest_->archive(a);
    }

    // The waves of one window of the series, on the model's scale.
    struct Waves {
        std::int64_t first = 0;  // how many values the series had before the window
        std::int64_t points = 0;
        double lift = 0.0;            // added to what the waves leave, since ARIMA takes nothing below 0
        std::vector<double> heights;  // as ProphetTerms::waves_at() orders them

        template <class Archive>
        void archive(Archive& a) {
            a(first, points, lift, heights);
        }
    };

    [[nodiscard]] bool waves_due() const;
    void fit_waves();
    // Of the value with this number, 0 for the first of the series.
    [[nodiscard]] double wave_at(std::int64_t number) const;

    SeasonalArimaConfig config_;
    RecentValues history_;  // on the model's scale
    Waves waves_;
    std::optional<ProphetTerms> terms_;  // follows from waves_
    std::optional<Arima> rest_;          // of what the waves leave, lifted
};

}  // namespace dynaplan::forecast
