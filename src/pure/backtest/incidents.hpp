// One incident is no reason to expect another. So the misses of an incident that stands out are set aside,
// and count only as far as other misses follow. Otherwise a single burst would buy a high minimum for days.
#pragma once

#include <utility>

#include "backtest/candidates.hpp"

namespace dynaplan::backtest {

// It follows the misses of one generous candidate, in replica-seconds of the load.
class Incidents {
public:
    // The misses of the next round are set aside. Once an incident stands out, later ones are not.
    [[nodiscard]] bool sets_aside() const { return open_; }
    // Of the misses that are set aside.
    [[nodiscard]] double counted_share(double mean_load) const {
        constexpr double counted_s = 20.0;  // of the mean load; at 99%, the budget of half an hour
        constexpr double others_factor = 2.0;
        const double counted = counted_s * mean_load + others_factor * others_;
        return aside_ > counted ? counted / aside_ : 1.0;
    }
    [[nodiscard]] double excused(double mean_load) const { return (1.0 - counted_share(mean_load)) * aside_; }

    // Takes the misses of a round. Returns true if those that were set aside have become ordinary ones.
    bool add(double missed, const Round& round, double mean_load, double startup_s) {
        constexpr double noticed_share = 0.01;  // of a round's work; less is the rounding of the sums
        calm_s_ = missed > noticed_share * round.load * round.seconds ? 0.0 : calm_s_ + round.seconds;
        aside_ = round.kept * aside_ + (open_ ? missed : 0.0);
        others_ = round.kept * others_ + (open_ ? 0.0 : missed);
        if (open_ && calm_s_ <= startup_s / 2.0) return false;  // the incident may go on
        open_ = counted_share(mean_load) >= 1.0;
        if (open_) others_ += std::exchange(aside_, 0.0);
        return open_;
    }

    template <class Archive>
    void archive(Archive& a) {
        a(aside_, others_, calm_s_, open_);
    }

private:
    double aside_ = 0.0;  // decayed sums
    double others_ = 0.0;
    double calm_s_ = 0.0;
    bool open_ = true;
};

}  // namespace dynaplan::backtest
