#include "backtest/advice.hpp"

#include <algorithm>
#include <cmath>
#include <deque>
#include <utility>

namespace dynaplan::backtest {

namespace {

// The mean distance of the load from what it was one start-up time earlier, as a share of the load.
class LevelError {
public:
    explicit LevelError(double startup_s) : horizon_s_{startup_s} {}

    double add(double now, const Moment& moment) {
        constexpr double memory_s = 5400.0;
        constexpr double jump_errors = 4.0;  // a larger distance is a jump, and counts as this much
        constexpr double least_error = 0.025;
        levels_.emplace_back(now, moment.seen);
        while (levels_.size() > 1 && levels_[1].first <= now - horizon_s_) levels_.pop_front();
        const double most = std::min(jump_errors * error_, largest_share) * moment.seen;
        const double kept = std::exp(-moment.seconds / memory_s);
        distances_ = kept * distances_ +
                     std::min(std::abs(moment.seen - levels_.front().second), most) * moment.seconds;
        loads_ = kept * loads_ + moment.seen * moment.seconds;
        if (loads_ > 0.0 && now > horizon_s_) error_ = std::max(least_error, distances_ / loads_);
        return error_;
    }

    static constexpr double largest_share = 0.25;

private:
    double horizon_s_;
    std::deque<std::pair<double, double>> levels_;  // times and loads
    double distances_ = 0.0;                        // decayed sums
    double loads_ = 0.0;
    double error_ = 0.05;
};

// Integrates the misses beyond those that are allowed.
class MarginGain {
public:
    double add(const Moment& moment, double budgets_missed) {
        constexpr double usual_memory_s = 10800.0;  // of the usual load
        constexpr double first_step_s =
            2400.0;  // overspending for this long adds 1; it grows with the evidence
        constexpr double evidence_factor = 1.5;
        constexpr double incident_s = 1800.0;
        constexpr double most_per_incident = 1.2;
        constexpr double least_gain = 0.75;
        constexpr double most_gain = 6.0;
        const double kept = std::exp(-moment.seconds / usual_memory_s);
        work_ = kept * work_ + moment.seen * moment.seconds;
        seconds_ = kept * seconds_ + moment.seconds;
        if (work_ <= 0.0) return gain_;
        const double earned =
            seconds_ * moment.seen * moment.seconds / work_ / (first_step_s + evidence_factor * seconds_);
        incident_ *= std::exp(-moment.seconds / incident_s);
        const double spent = std::min(budgets_missed * earned, most_per_incident - incident_);
        incident_ += spent;
        return gain_ = std::clamp(gain_ + spent - earned, least_gain, most_gain);
    }

private:
    double gain_ = 1.5;
    double incident_ = 0.0;
    double work_ = 0.0;  // decayed sums
    double seconds_ = 0.0;
};

}  // namespace

ShadowRun run_default_policy(const Course& course, double allowed_misses) {
    const double window_s = std::max(120.0, 2.0 * course.startup_s);
    LevelError errors{course.startup_s};
    MarginGain gains;
    SlidingExtreme<std::greater<>> enough;
    return run_shadow(course, [&](const Situation& s) {
        const auto replicas_for = [&s](double load) {
            return std::ceil(load + s.moment.headroom * std::sqrt(load));
        };
        const double error = errors.add(s.now, s.moment);
        const double forecast =
            s.moment.seen * (1.0 + std::min(1.0, gains.add(s.moment, s.missed / allowed_misses) * error));
        // A scale-down needs room for one more error.
        const double needed = replicas_for(forecast);
        const double roomy = replicas_for(forecast + error * s.moment.seen);
        const double kept =
            enough.add(std::min(roomy, std::max(s.replicas, needed)), s.now, s.now - window_s);
        return std::max(needed, std::min(s.replicas, kept));
    });
}

}  // namespace dynaplan::backtest
