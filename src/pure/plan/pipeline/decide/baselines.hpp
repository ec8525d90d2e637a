// The levels of the symptoms that more replicas did not cure, and the time of the next try.
#pragma once

#include <algorithm>

#include "plan/pipeline/measure/symptoms.hpp"

namespace dynaplan::plan::pipeline {

class Baselines {
public:
    // Takes the current levels. A baseline falls to the highest recent level, and ends below `tolerated`.
    void follow(const Levels& now, const Levels& tolerated, TimePoint);
    void set(Symptom, double level);
    // Each wait is twice the last one, unless `short_wait`.
    void wait(TimePoint now, bool short_wait);
    void retry_soon(TimePoint now) {
        wait_ = Seconds{0.0};
        retry_at_ = now;
    }

    [[nodiscard]] double operator[](Symptom s) const { return level_[s]; }
    [[nodiscard]] bool any() const { return std::ranges::max(level_.values) > 0.0; }
    [[nodiscard]] TimePoint retry_at() const { return retry_at_; }
    [[nodiscard]] TimePoint since() const { return retry_at_ - wait_; }

    template <class Archive>
    void archive(Archive& a) {
        a(level_, peak_, peak_since_, wait_, retry_at_);
    }

private:
    Levels level_;
    Levels peak_;
    TimePoint peak_since_{};
    Seconds wait_{0.0};
    TimePoint retry_at_{};
};

}  // namespace dynaplan::plan::pipeline
