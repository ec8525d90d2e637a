// A predictor and what its forecasts are worth: beside the point forecast it answers quantiles, the same way
// for every predictor, from what the predictor really missed on this series.
//
// For each horizon that is asked for (windows ahead, the last few different ones) it remembers the forecasts
// until their values come, and keeps the last 512 errors. A quantile is the forecast plus that quantile of
// the errors. Until 20 errors are known, the changes of the series itself over so many windows stand in, with
// both signs: the errors that the last value would have made.
//
// Errors count in the unit of the series, not relative to the forecast. On recorded and simulated traffic
// both cover equally well, but relative ones cost more (up to several times as much, many windows ahead):
// after a quiet hour or an outage small forecasts blow them up. 512 windows hold at least one whole day at
// the default interval, so that quiet and busy hours are both in.
//
// Answers are finite and >= 0, and never fall as the quantile rises. Where the predictor cannot answer, the
// last value stands in for its forecast. Memory is bounded; a window costs a few microseconds beside the
// predictor's own work. Not thread-safe.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

#include "core/archive.hpp"
#include "forecast/base/predictor.hpp"
#include "forecast/base/recent_values.hpp"

namespace dynaplan::forecast {

class Outlook {
public:
    // So many errors have to be known before they count.
    static constexpr std::int64_t errors_least = 20;

    explicit Outlook(std::unique_ptr<Predictor> predictor);

    // As the predictor's own.
    void add(double value);
    // The predictor's own answer, failures included; it is remembered until its value comes, as those below.
    [[nodiscard]] Result<double> forecast(std::int64_t windows);
    // The most likely value `windows` (>= 1) after the latest one, as the predictor sees it.
    [[nodiscard]] double predict(std::int64_t windows);
    // The value that the series will not exceed then with the probability `quantile`, in (0, 1).
    [[nodiscard]] double predict(std::int64_t windows, double quantile);

    // How many errors are known of forecasts so far ahead.
    [[nodiscard]] std::int64_t errors_known(std::int64_t windows) const;

    // The most recent values, oldest first.
    [[nodiscard]] std::span<const double> history() const { return history_.all(); }

    // For studies and the last value. Values come in through add() alone.
    [[nodiscard]] Predictor& predictor() { return *predictor_; }
    [[nodiscard]] const Predictor& predictor() const { return *predictor_; }

    // Whole state, the predictor's included. Load only into one made around the same kind of predictor.
    template <class Archive>
    void archive(Archive& a) {
        predictor_->archive(a);
        a(history_, horizons_);
    }

private:
    static constexpr std::int64_t errors_most = 512;

    // What was forecast for so many windows ahead, and how wrong it was.
    struct Horizon {
        std::int64_t windows = 0;  // 0: not in use
        std::int64_t asked = 0;    // how many values there were when it was last asked for
        // Forecasts whose values have not come, NaN where none was made. The one for the value with number n
        // has place n % windows, which is free again when the next one for that place is made.
        std::vector<double> open;
        RecentValues errors{errors_most, RecentValues::Room::with_first_value};  // value - forecast

        [[nodiscard]] double& open_at(std::int64_t number) {
            return open[static_cast<std::size_t>(number % windows)];
        }
        template <class Archive>
        void archive(Archive& a) {
            a(windows, asked, open, errors);
            if constexpr (Archive::reading) {
                if (windows < 0 || open.size() != static_cast<std::size_t>(windows)) {
                    a.fail();
                    windows = 0;
                }
            }
        }
    };

    [[nodiscard]] std::size_t place_of(std::int64_t windows) const;  // horizons_.size(): there is none
    // The horizon's record; the one that was not asked for longest makes room.
    Horizon& record_of(std::int64_t windows);

    std::unique_ptr<Predictor> predictor_;
    RecentValues history_{errors_most, RecentValues::Room::with_first_value};
    std::array<Horizon, 4> horizons_;
};

}  // namespace dynaplan::forecast
