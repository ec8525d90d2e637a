// A shadow fleet is a rule, a start-up delay and a queue, run through the measured load of one role. It
// yields the replicas that the rule would have paid for, and the work that would have missed the targets.
#pragma once

#include <algorithm>
#include <cstddef>
#include <functional>
#include <utility>
#include <vector>

#include "backtest/series.hpp"

namespace dynaplan::backtest {

// The first value, by `Order`, among those that were in force after a time. Times never go back.
template <class Order>
class SlidingExtreme {
public:
    double add(double value, double until, double after) {
        while (kept_.size() > first_ && !Order{}(kept_.back().first, value)) kept_.pop_back();
        kept_.emplace_back(value, until);
        while (first_ + 1 < kept_.size() && kept_[first_].second <= after) ++first_;
        if (2 * first_ > kept_.size())
            kept_.erase(kept_.begin(), kept_.begin() + static_cast<std::ptrdiff_t>(std::exchange(first_, 0)));
        return kept_[first_].first;
    }
    void scale(double factor) {
        for (auto& [value, until] : kept_) value *= factor;
    }

    template <class Archive>
    void archive(Archive& a) {
        a(kept_, first_);
        if constexpr (Archive::reading) first_ = std::min(first_, kept_.size());
    }

private:
    std::vector<std::pair<double, double>> kept_;  // values, and until when they were in force
    std::size_t first_ = 0;
};

// The work that waits for a role's replicas.
struct ShadowQueue {
    // Returns the share of the work of this time that misses its targets.
    double serve(double demand, double ready, double seconds);

    double waiting = 0.0;  // replica-seconds

    template <class Archive>
    void archive(Archive& a) {
        a(waiting);
    }
};

inline constexpr double longest_gap_s = 60.0;  // after a shorter one, the load is about what it was

// The load with a calibration's factor, and with the peaks of random arrivals.
[[nodiscard]] double demand_of(double load, double load_factor, double headroom);

// One role's part of a point of a series. Loads are in replicas.
struct Moment {
    double seconds = 0.0;
    double load = 0.0;
    double demand = 0.0;  // see demand_of
    double seen = 0.0;    // the load that an autoscaler knows when the moment begins
    double headroom = 0.0;
    double minimum = 0.0;
    double maximum = 0.0;
    double gap_s = 0.0;
    // What came before is unknown, or was a wake from zero. So a rule sees this load, and has its replicas at
    // once.
    bool fresh = false;
};

struct Course {
    Course(const Series&, Role, double factor);

    std::vector<Moment> moments;  // one for each point
    double startup_s = 0.0;
    double load_factor = 1.0;
    double work = 0.0;  // replica-seconds of the load
};

struct ShadowRun {
    std::vector<double> replicas;  // ready or starting, at each moment
    double replica_s = 0.0;
    double missed = 0.0;  // share of the work
};

// What a rule knows when a moment begins.
struct Situation {
    const Moment& moment;
    double now = 0.0;
    double replicas = 0.0;
    double ready = 0.0;   // in the last moment, like the next
    double missed = 0.0;  // share of the work
};

// `rule` returns the replicas for a Situation. The fleet keeps the course's limits.
template <class Rule>
ShadowRun run_shadow(const Course& course, Rule rule) {
    ShadowRun run;
    run.replicas.reserve(course.moments.size());
    SlidingExtreme<std::less<>> started;
    ShadowQueue queue;
    double now = 0.0;
    double replicas = 0.0;
    double ready = 0.0;
    double missed = 0.0;
    for (const Moment& moment : course.moments) {
        now += moment.gap_s;
        if (moment.fresh) {
            started = {};
            queue = {};
        }
        replicas = std::max(moment.minimum,
                            std::min(rule(Situation{moment, now, replicas, ready, missed}), moment.maximum));
        ready = started.add(replicas, now + moment.seconds, now + moment.seconds / 2.0 - course.startup_s);
        missed = queue.serve(moment.demand, ready, moment.seconds);
        run.replicas.push_back(replicas);
        run.replica_s += replicas * moment.seconds;
        run.missed += missed * moment.load * moment.seconds;
        now += moment.seconds;
    }
    if (course.work > 0.0) run.missed /= course.work;
    return run;
}

}  // namespace dynaplan::backtest
