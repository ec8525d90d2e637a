// The steps that a backtest runs through, in order and without their gaps.
#pragma once

#include <vector>

#include "backtest/load_history.hpp"

namespace dynaplan::backtest {

struct Series {
    struct Point {
        Step step;
        PerRole<RoleTerms> role;
        // It stands for a level of an hour whose course is not known. Its `ready` says only whether the fleet
        // was short, and an autoscaler is given the benefit of foreseeing it.
        bool coarse = false;
    };

    // Takes the steps of this block that had this control. A long series needs fewer points, so `merging` of
    // them can become one.
    void add(const Block&, Control, std::size_t merging = 1);
    [[nodiscard]] double seconds() const;
    [[nodiscard]] bool has(Role) const;
    // The share of the requests that the setting allows to miss.
    [[nodiscard]] double error_budget() const;

    std::vector<Point> points;
    double attainment = Terms{}.attainment;  // of the last block, like the next
    double startup_s = Terms{}.startup_s;
};

}  // namespace dynaplan::backtest
