#include "backtest/incidents.hpp"

#include <algorithm>
#include <cmath>
#include <utility>

namespace dynaplan::backtest {

namespace {

constexpr double others_factor = 2.0;  // the misses that are set aside count up to this many times the others

}  // namespace

double Incidents::ordinary(double mean_load) const {
    constexpr double counted_s = 20.0;  // of the mean load; at 99%, the budget of half an hour
    return counted_s * mean_load + others_factor * others_;
}

// Two incidents in a few hours are all that is known, and in days they are rare.
double Incidents::counted_share(double mean_load, double tested_s) const {
    constexpr double rare_share = 0.25;
    constexpr double young_s = 4.0 * 3600.0;
    const double second_share = std::lerp(rare_share, others_factor, std::exp(-tested_s / young_s));
    const double all = aside_ + running_;
    const double counted = ordinary(mean_load) + second_share * (second_ + std::min(aside_, running_));
    return all > counted ? counted / all : 1.0;
}

void Incidents::add(double missed, const Round& round, double mean_load, double startup_s,
                    Candidates& candidates) {
    constexpr double noticed_share = 0.01;  // of a round's work; less is the rounding of the sums
    calm_s_ = missed > noticed_share * round.load * round.seconds ? 0.0 : calm_s_ + round.seconds;
    for (double* sum : {&aside_, &others_, &running_, &second_}) *sum *= round.kept;
    (round.sets_aside ? running_ : others_) += missed;
    if (round.sets_aside) {
        if (calm_s_ <= startup_s / 2.0) return;  // the incident may go on
        const bool stands_out = running_ > ordinary(mean_load);
        if (stands_out) second_ = std::min(aside_, running_);
        (stands_out ? aside_ : others_) += std::exchange(running_, 0.0);
        candidates.end_incident(stands_out);
    }
    if (!(aside_ > 0.0) || aside_ > ordinary(mean_load)) return;
    others_ += std::exchange(aside_, 0.0);
    second_ = 0.0;
    candidates.count_what_is_aside();
}

}  // namespace dynaplan::backtest
