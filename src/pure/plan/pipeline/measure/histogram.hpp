// Counts the observations of a latency histogram that exceed a target.
#pragma once

#include "core/evidence.hpp"

namespace dynaplan::plan::pipeline {

// A number that a histogram only bounds, because the target lies inside a bucket.
struct Bounded {
    double min = 0.0;
    double likely = 0.0;
    double max = 0.0;
    template <class Archive>
    void archive(Archive& a) {
        a(min, likely, max);
    }
};

[[nodiscard]] double count_of(const LatencyHistogram&);
// The observations in the bucket that has the target inside it.
[[nodiscard]] double count_around(const LatencyHistogram&, Millis target);
[[nodiscard]] Bounded count_above(const LatencyHistogram&, Millis target);

}  // namespace dynaplan::plan::pipeline
