// One incident is no reason to expect another, and two are not yet a habit. So the misses of up to two
// incidents that stand out are set aside, and count only as far as other misses follow. Otherwise a load test
// would buy a high minimum for days.
#pragma once

#include "backtest/candidates.hpp"
#include "core/archive.hpp"

namespace dynaplan::backtest {

// It follows the misses of one generous candidate, in replica-seconds of the load.
class Incidents {
public:
    // Whether the misses of the next round may turn out to be those of an incident that stands out.
    [[nodiscard]] bool sets_aside() const { return !(second_ > 0.0); }
    // Of the misses that are set aside.
    [[nodiscard]] double counted_share(double mean_load, double tested_s) const;
    [[nodiscard]] double excused(double mean_load, double tested_s) const {
        return (1.0 - counted_share(mean_load, tested_s)) * (aside_ + running_);
    }

    // Takes the misses of a round, and moves those of all candidates once it is clear what they are.
    void add(double missed, const Round&, double mean_load, double startup_s, Candidates&);

    template <class Archive>
    void archive(Archive& a) {
        a(aside_, others_, calm_s_, Dropped<bool>{});
        a.added(running_, second_);
    }

private:
    // An incident with more misses stands out.
    [[nodiscard]] double ordinary(double mean_load) const;

    double aside_ = 0.0;  // decayed sums
    double others_ = 0.0;
    double running_ = 0.0;  // of the incident that may still go on
    double second_ = 0.0;   // the part of `aside_` that is of the smaller of two incidents
    double calm_s_ = 0.0;
};

}  // namespace dynaplan::backtest
