// After replicas were lost, keeps room for the next loss.
#pragma once

#include "plan/pipeline/demand/role_tick.hpp"

namespace dynaplan::plan::pipeline {

struct LossMargin {
    // Losses are covered for about as long as one more of them would exhaust the error budget.
    void measure(double elapsed, double horizon_s, const RoleTick& tick, const PlannerConfig& config) {
        constexpr double next_loss_factor = 1.5;  // the next loss may be larger
        constexpr double max_lost_share = 0.5;    // of the remaining replicas; more is an outage
        constexpr double max_step_share = 0.25;   // for one loss; only repeated ones justify more
        constexpr double max_fade_s = 21600.0;    // a reserve for rarer losses costs more than it saves
        const double lost =
            ratio(static_cast<double>(tick.restraint.lost.count()) * tick.ranks, tick.ready_engines());
        const double fade_s = std::min(horizon_s / allowed_misses(tick.role, config) / 2.0, max_fade_s);
        const double kept = std::exp(-elapsed / fade_s);
        const double wanted = next_loss_factor * std::min(lost, max_lost_share);
        share *= kept;
        largest = std::max(kept * largest, wanted);
        const double counted = lost > 0.0 ? std::min(wanted, max_step_share) : 0.0;
        share = std::max(share, std::min(largest, share + counted - ongoing));
        ongoing = lost > 0.0 ? std::max(ongoing, counted) : 0.0;
    }

    double share = 0.0;    // of the load
    double largest = 0.0;  // that would cover each recent loss
    double ongoing = 0.0;  // the step for the replicas that are missing now
};

}  // namespace dynaplan::plan::pipeline
