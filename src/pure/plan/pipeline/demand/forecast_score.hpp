// Compares each forecast with the load that came one horizon later. That gives the error, which sizes the
// margin, and tells whether a trend or a period predicts better than the level.
#pragma once

#include <cstddef>
#include <deque>
#include <optional>

namespace dynaplan::plan::pipeline {

// The load at the end of the horizon, by each method.
struct Forecasts {
    double level = 0.0;
    double trend = 0.0;
    double period = 0.0;
    template <class Archive>
    void archive(Archive& a) {
        a(level, trend, period);
    }
};

class ForecastScore {
public:
    // Takes one step: the load now, and the forecasts for `lead` steps later. Returns what was forecast for
    // this step. `prior` is the error to expect without evidence.
    std::optional<double> add(double load, const Forecasts&, std::size_t lead, double step_s, double prior);
    // The load has a gap, so the forecasts that wait cannot be scored.
    void interrupt() { waiting_.clear(); }
    void scale(double factor);

    // The mean distance of the load from its forecast, as a share of the load.
    [[nodiscard]] double error(double prior) const;
    [[nodiscard]] bool trend_counts() const { return trend_skill_ > 0.0; }
    [[nodiscard]] bool period_counts() const { return period_skill_ > 0.0; }

    template <class Archive>
    void archive(Archive& a) {
        a(waiting_, errors_, loads_, seconds_, trend_skill_, period_skill_);
    }

private:
    static constexpr double first_skill = 0.3;  // lasts through one rise that does not go on

    std::deque<Forecasts> waiting_;  // oldest first
    double errors_ = 0.0;            // decayed sums
    double loads_ = 0.0;
    double seconds_ = 0.0;
    double trend_skill_ = first_skill;  // 1 if the rises that it foresaw came, and -1 if none did
    double period_skill_ = first_skill;
};

}  // namespace dynaplan::plan::pipeline
