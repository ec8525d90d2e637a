#include "backtest/advice.hpp"

#include <algorithm>
#include <cmath>

#include "backtest/shadow_forecasts.hpp"
#include "backtest/tuner.hpp"
#include "forecast/load/drift.hpp"

namespace dynaplan::backtest {

namespace {

class ShadowPolicy {
public:
    ShadowPolicy(const Course& course, double allowed_misses)
        : conditions_{.startup_s = course.startup_s,
                      .error_budget = allowed_misses,
                      .usual_margin =
                          forecast::usual_gain(allowed_misses) * forecast::usual_drift(course.startup_s)},
          load_factor_{course.load_factor},
          forecasts_{std::ranges::max(course.moments, {}, &Moment::seconds).seconds} {}

    double replicas(const Situation& s) {
        const Moment& moment = s.moment;
        const double level = load_factor_ * moment.seen;
        if (moment.gap_s > 0.0) forecasts_.skip(last_load_, moment.gap_s);
        if (moment.fresh) {
            forecasts_.interrupt();
            last_load_ = level;
        }
        const forecast::Forecasts forecasts = forecasts_.add(level, moment.seconds, conditions_);
        conditions_.minimum = moment.minimum;
        conditions_.maximum = moment.maximum;
        conditions_.headroom = moment.headroom;
        // The load of this moment is not known yet, so the candidates are judged by that of the last one.
        tuner_.add({.end = s.now + moment.seconds,
                    .seconds = moment.seconds,
                    .load = last_load_,
                    .forecasts = forecasts,
                    .ready = s.ready,
                    .missed = s.missed},
                   conditions_);
        last_load_ = load_factor_ * moment.load;

        const Tuning tuning =
            tuner_.tuning().value_or(usual_tuning(conditions_.usual_margin, conditions_.startup_s));
        const double load = forecasts[tuning.forecast] * (1.0 + tuning.margin);
        const auto replicas_for = [&](double planned) {
            return std::max(static_cast<double>(tuning.minimum.count()),
                            std::ceil(planned + moment.headroom * std::sqrt(planned)));
        };
        const double needed = replicas_for(load);
        const double roomy =
            std::min(replicas_for(load + conditions_.dead_band), std::max(s.replicas, needed));
        return std::max(needed,
                        std::min(s.replicas, enough_.add(roomy, s.now, s.now - tuning.window.count())));
    }

private:
    Conditions conditions_;
    double load_factor_;
    ShadowForecasts forecasts_;
    Tuner tuner_;
    SlidingExtreme<std::greater<>> enough_;
    double last_load_ = 0.0;
};

}  // namespace

ShadowRun run_default_policy(const Course& course, double allowed_misses) {
    ShadowPolicy policy{course, allowed_misses};
    return run_shadow(course, [&policy](const Situation& s) { return policy.replicas(s); });
}

ShadowRun run_default_policy(const Course& course, double allowed_misses, const LateShare& late_share) {
    ShadowPolicy policy{course, allowed_misses};
    const Moment* last = nullptr;
    double further_work = 0.0;
    ShadowRun run = run_shadow(course, [&](Situation s) {
        if (last != nullptr && s.ready > 0.0) {
            const double further = std::max(0.0, late_share(last->load / s.ready) - s.missed);
            s.missed += further;
            further_work += further * last->load * last->seconds;
        }
        last = &s.moment;
        return policy.replicas(s);
    });
    if (course.work > 0.0) run.missed += further_work / course.work;
    return run;
}

}  // namespace dynaplan::backtest
