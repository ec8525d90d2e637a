// After replicas were lost, keeps room for the next loss.
#pragma once

#include "plan/pipeline/demand/role_tick.hpp"

namespace dynaplan::plan::pipeline {

struct LossMargin {
    // Losses are covered for about as long as one more of them would exhaust the error budget.
    void measure(double elapsed, double horizon_s, const RoleTick& tick, const PlannerConfig& config) {
        constexpr double next_loss_factor = 1.5;  // the next loss may be larger
        constexpr double max_lost_share = 0.5;    // of the remaining replicas; more is an outage
        constexpr double max_fade_s = 21600.0;    // a reserve for rarer losses costs more than it saves
        constexpr double faded_share = 0.05;      // a loss after this is a first one again
        const double lost =
            ratio(static_cast<double>(tick.restraint.lost.count()) * tick.ranks, tick.ready_engines());
        const double fade_s = std::min(horizon_s / allowed_misses(tick.role, config) / 2.0, max_fade_s);
        if (lost > 0.0 && !ongoing) repeated = largest > faded_share;
        ongoing = lost > 0.0;
        largest = std::max(largest * std::exp(-elapsed / fade_s),
                           next_loss_factor * std::min(lost, max_lost_share));
    }
    // Of the load.
    [[nodiscard]] double share() const {
        constexpr double first_loss_share = 1.0 / 3.0;  // of the full margin; one loss may stay the only one
        return repeated ? largest : first_loss_share * largest;
    }

    double largest = 0.0;  // the margin for the largest recent loss
    bool ongoing = false;
    bool repeated = false;
};

}  // namespace dynaplan::plan::pipeline
