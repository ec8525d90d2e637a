// The part of the TTFT that no FPM shows, such as routing and KV transfer. It is learned while nothing queues
// for long.
#pragma once

#include <algorithm>
#include <optional>

#include "plan/pipeline/facts/facts.hpp"

namespace dynaplan::plan::pipeline {

struct UnseenTtft {
    // Call once per tick, with the role that requests enter. `decode_s` is what the estimate adds for the
    // other role.
    void learn(const Facts& entry, bool calm, double decode_s,
               const std::optional<MeasuredOutcomes>& measured, const PlannerConfig& config) {
        constexpr double max_unseen_share = 0.5;  // of the target; routing and KV transfer do not take longer
        const double elapsed = entry.work.elapsed;
        calm_s = calm ? calm_s + elapsed : 0.0;
        const Spread& estimate = entry.tick.fleet.ttft;
        if (!measured) {
            seconds = 0.0;
        } else if (measured->ttft && estimate.count > 0.0 && calm_s >= outcome_window_s) {
            const double error = Seconds{*measured->ttft}.count() - estimate.sum / estimate.count;
            seconds = std::clamp(seconds + error * std::min(1.0, elapsed / level_window_s), -decode_s,
                                 max_unseen_share * Seconds{config.ttft}.count());
        }
    }

    double calm_s = 0.0;   // without a breach
    double seconds = 0.0;  // measured TTFT less the estimate from FPMs
};

}  // namespace dynaplan::plan::pipeline
