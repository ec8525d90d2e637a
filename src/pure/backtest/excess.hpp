// The times at which the load exceeded some number of replicas, and whether they are over.
#pragma once

#include <algorithm>
#include <cmath>

namespace dynaplan::backtest {

// Decayed sums over some of the rounds.
struct Totals {
    double seconds = 0.0;
    double work = 0.0;         // replica-seconds of the load, like the next
    double real_missed = 0.0;  // by the real fleet

    // `kept` is the factor on times, and `rescaled` a further one on loads.
    void fade(double kept, double rescaled) {
        seconds *= kept;
        work *= kept * rescaled;
        real_missed *= kept * rescaled;
    }
    void add(const Totals& other, double sign = 1.0) {
        seconds += sign * other.seconds;
        work += sign * other.work;
        real_missed += sign * other.real_missed;
    }
    template <class Archive>
    void archive(Archive& a) {
        a(seconds, work, real_missed);
    }
};

struct Excess {
    Totals totals{};
    double pause_s = 0.0;  // since the last one
    double longest_pause_s = 0.0;

    void pass(double seconds, bool exceeded) {
        constexpr double memory_s = 14.0 * 86400.0;  // remembers one weekend until the next
        longest_pause_s = std::max(longest_pause_s * std::exp(-seconds / memory_s), exceeded ? pause_s : 0.0);
        pause_s = exceeded ? 0.0 : pause_s + seconds;
    }
    // How much longer such a load is expected back. It is over once it has stayed away far longer than ever.
    [[nodiscard]] double expected_for_s() const {
        constexpr double least_patience_s = 8.0 * 3600.0;  // outlasts an outage
        constexpr double patience_factor = 2.0;
        return least_patience_s + patience_factor * longest_pause_s - pause_s;
    }

    template <class Archive>
    void archive(Archive& a) {
        a(totals, pause_s, longest_pause_s);
    }
};

}  // namespace dynaplan::backtest
