// What an operator can take out of a tuner's memory.
#include <algorithm>
#include <cmath>
#include <utility>

#include "backtest/shadow_forecasts.hpp"
#include "backtest/tuner.hpp"

namespace dynaplan::backtest {

void Tuner::leave_out(double from, double until) {
    record_.erase(from, until);
    must_relearn_ = true;
}

// Sums cannot give a period back, so the shadow fleets run through the record again. They have today's
// conditions, without the limits that may be in force only now.
void Tuner::relearn(const Conditions& present) {
    Conditions conditions = present;
    conditions.minimum = std::min(present.minimum, 1.0);
    conditions.maximum = Conditions{}.maximum;
    conditions.idle = false;

    Tuner fresh;
    fresh.load_factor_ = load_factor_;
    ShadowForecasts forecasts{LoadRecord::minute_s};
    double last_load = 0.0;
    for (std::size_t minute = 0; minute < record_.size(); ++minute) {
        const std::optional<double> load = record_.load_of(minute);
        if (!load) {
            forecasts.skip(last_load, LoadRecord::minute_s);
            forecasts.interrupt();
            continue;
        }
        last_load = *load;
        const Interval interval{.end = record_.end_of(minute),
                                .seconds = LoadRecord::minute_s,
                                .load = *load,
                                .forecasts = forecasts.add(*load, LoadRecord::minute_s, conditions),
                                .ready = Conditions{}.maximum};
        fresh.run_when_due(interval, conditions);
    }
    fresh.cost_ = std::move(cost_);
    fresh.record_ = std::move(record_);
    *this = std::move(fresh);
    if (all_.seconds > 0.0) choose_tuning(present);
}

}  // namespace dynaplan::backtest
