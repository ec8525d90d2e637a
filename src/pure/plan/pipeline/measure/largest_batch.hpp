// The largest mean batch that the engines have kept up lately. The pass time of larger ones is extrapolated.
#pragma once

#include <algorithm>
#include <utility>

namespace dynaplan::plan::pipeline {

struct LargestBatch {
    // Takes the mean batch of `seconds` in which the engines worked.
    void add(double batch, double seconds) {
        constexpr double period_s = 86400.0;  // has a daily peak; a batch counts for one to two of them
        size = std::max(size, batch);
        in_period = std::max(in_period, batch);
        period_age_s += seconds;
        if (period_age_s < period_s) return;
        size = std::exchange(in_period, 0.0);
        period_age_s = 0.0;
    }

    double size = 0.0;
    double in_period = 0.0;
    double period_age_s = 0.0;
};

}  // namespace dynaplan::plan::pipeline
