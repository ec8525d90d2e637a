// The steps that a backtest runs through, in order.
#pragma once

#include <vector>

#include "backtest/load_history.hpp"

namespace dynaplan::backtest {

inline constexpr double least_error_budget = 1e-5;

struct Series {
    struct Point {
        Step step;
        PerRole<RoleTerms> role;
        // It stands for a level of an hour whose course is not known. Its `ready` says only whether the fleet
        // was short, and an autoscaler is given the benefit of foreseeing it.
        bool coarse = false;
        double gap_s = 0.0;            // before it, which the series leaves out
        PerRole<double> first_load{};  // of its first step, if several became this point
    };

    // Takes the steps of this block that had this control. A long series needs fewer points, so `merging` of
    // them can become one.
    void add(const Block&, Control, std::size_t merging = 1);
    [[nodiscard]] double seconds() const;
    [[nodiscard]] bool has(Role) const;
    // The share of the real fleet's work that missed, in the points that know it.
    [[nodiscard]] double missed() const;
    // The share of the requests that the setting allows to miss.
    [[nodiscard]] double error_budget() const;

    std::vector<Point> points;
    double attainment = Terms{}.attainment;  // of the last block, like the next
    double startup_s = Terms{}.startup_s;
    double end = 0.0;  // of the last step that a block has added
};

}  // namespace dynaplan::backtest
