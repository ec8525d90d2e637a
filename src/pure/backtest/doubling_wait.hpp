// The wait before something that has failed is tried again. Each failure doubles it.
#pragma once

#include <algorithm>

namespace dynaplan::backtest {

struct DoublingWait {
    double first_s = 0.0;
    double longest_s = 0.0;

    // The wait that follows one of `last_s`, which is 0 before the first failure.
    [[nodiscard]] double after(double last_s) const { return std::clamp(2.0 * last_s, first_s, longest_s); }
};

}  // namespace dynaplan::backtest
