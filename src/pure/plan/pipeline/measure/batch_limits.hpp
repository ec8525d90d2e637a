// The largest batch that one engine runs. The model card may be wrong or missing, and a router may impose a
// lower limit, so recent passes have the last word.
#pragma once

#include "plan/pipeline/measure/cost.hpp"

namespace dynaplan::plan::pipeline {

class BatchLimits {
public:
    void observe(const PassFacts&, const Backlog& queue, const EngineLimits& card);
    // The batch has stood still at `sequences`. That takes long to see again, so it is the strongest
    // evidence.
    void cap(double sequences);
    // A new engine with the same card has the same limits.
    void inherit(const BatchLimits& other) {
        learned_ = other.learned_;
        valid_s_ = other.valid_s_;
        mean_limit_ = other.mean_limit_;
        mean_valid_s_ = other.mean_valid_s_;
    }
    [[nodiscard]] double valid_s() const { return std::max(valid_s_, mean_valid_s_); }
    // `expire` forgets the passes from before the previous call that had it set.
    void close(double elapsed, bool expire);

    [[nodiscard]] EngineLimits limits(const EngineLimits& card) const;
    [[nodiscard]] double peak_sequences() const { return peak_.sequences; }
    [[nodiscard]] double learned_sequences() const { return learned_.sequences; }
    // For how long requests have waited outside the batch.
    [[nodiscard]] double blocked_s() const { return blocked_s_; }

    template <class Archive>
    void archive(Archive& a) {
        a(peak_, recent_, learned_, valid_s_, blocked_s_, at_peak_s_);
        a.added(mean_limit_, mean_valid_s_);
    }

private:
    void learn(double EngineLimits::*which, double limit, double seconds);

    EngineLimits peak_;     // the largest batch that has not expired
    EngineLimits recent_;   // the part that outlasts the next expiry
    EngineLimits learned_;  // the batch at which requests had to wait
    double valid_s_ = 0.0;  // until `learned_` expires
    double blocked_s_ = 0.0;
    double at_peak_s_ = 0.0;  // of those seconds, with the largest number of requests
    double mean_limit_ =
        0.0;  // the mean batch while requests waited below those limits; single passes exceed it
    double mean_valid_s_ = 0.0;
};

}  // namespace dynaplan::plan::pipeline
