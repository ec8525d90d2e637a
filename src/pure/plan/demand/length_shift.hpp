// By how much prompts or answers have become longer or shorter since a reading of the traffic told their mean
// length, from the tokens that engines report. Readings come every few minutes; what people send can change
// between two.
//
// Only what chance does not explain counts. Tokens of answers lag behind their requests, up to a minute: when
// requests come faster and faster, answers look shorter than they are. So they count as shorter only if they
// are so for the fewest requests that any minute of the last two had.
#pragma once

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <optional>
#include <vector>

namespace dynaplan::plan {

class LengthShift {
public:
    // What engines reported in a step of ten seconds: tokens, and the work of the requests that came, in one
    // unit throughout.
    void add(double tokens, double work) {
        window_.tokens += tokens;
        window_.work += work;
        latest_.push_back({tokens, work});
        if (latest_.size() > 2 * steps) latest_.erase(latest_.begin());
    }
    // A reading told the mean length of all that came since the last one.
    void read() {
        read_.reset();
        if (window_.work > 0.0 && window_.tokens > 0.0) read_ = window_.tokens / window_.work;
        window_ = {};
    }
    // Engines are silent: their tokens are missing, and nothing can be said until the next reading.
    void lose_sight() {
        read_.reset();
        window_ = {};
        latest_.clear();
    }
    // Mean length of the last minute over that of the reading, 1/2 to 2; 1 while it is not known.
    [[nodiscard]] double value(double work_per_request) const {
        constexpr double most = 2.0;  // tokens that were lost and come back are no growth
        constexpr double deviations = 2.0;
        if (!read_ || latest_.size() < 2 * steps) return 1.0;
        const Sum now = minute_from(steps);
        double least = now.work;
        for (std::size_t first = 0; first < steps; ++first) least = std::min(least, minute_from(first).work);
        if (!(least > 0.0)) return 1.0;
        const double by_chance = 1.0 + deviations / std::sqrt(least / work_per_request);
        const double longer = now.tokens / now.work / *read_ / by_chance;
        const double shorter = now.tokens / least / *read_ * by_chance;  // never below `longer`
        return longer > 1.0 ? std::min(longer, most) : std::clamp(shorter, 1.0 / most, 1.0);
    }

    template <class Archive>
    void archive(Archive& a) {
        a(window_, latest_, read_);
    }

private:
    static constexpr std::size_t steps = 6;  // of a minute
    struct Sum {
        double tokens = 0.0;
        double work = 0.0;
        template <class Archive>
        void archive(Archive& a) {
            a(tokens, work);
        }
    };
    [[nodiscard]] Sum minute_from(std::size_t first) const {
        Sum sum;
        for (std::size_t i = first; i < first + steps; ++i) {
            sum.tokens += latest_[i].tokens;
            sum.work += latest_[i].work;
        }
        return sum;
    }
    Sum window_;               // since the last reading
    std::vector<Sum> latest_;  // of each step
    std::optional<double> read_;
};

}  // namespace dynaplan::plan
