// The extra engines that random arrivals need. An engine at its limit meets the targets only on average.
#pragma once

#include <optional>

#include "core/config.hpp"
#include "plan/pipeline/measure/cost.hpp"

namespace dynaplan::plan::pipeline {

struct Capacity {
    std::optional<double> utilization;  // fixed by the configuration
    double deviations = 0.0;            // headroom for the batch size, per square root of load
    double prompt_share = 0.0;          // of the load
    double patience = 0.0;              // prompt service times that a request may wait
    double late_share = 0.0;            // of requests may miss the TTFT target
    double randomness = 1.0;            // 0 for evenly paced arrivals
    double relief = 0.0;                // the share of the headroom that the attainment does not need
    double usable_share = 1.0;          // of an engine; less where a trial has shown a limit
    double carried = 0.0;               // the highest load that an engine has been seen to serve in time
    double most = 1.0;                  // the upper end of the capacity's range, over the likely capacity
    bool unreachable = false;
    bool unsettled = false;            // the engines' speed has just changed
    bool guessed = false;              // no pass that was seen supports it
    std::optional<double> attainment;  // estimated

    // The range is so wide that an order for the likely capacity may be far too large.
    [[nodiscard]] bool is_unsure() const {
        constexpr double wide_factor = 1.3;
        return guessed || most > wide_factor;
    }
    // The engines that serve this load within the targets; not rounded.
    [[nodiscard]] double engines_for(double load) const;
};

// The capacity before any feedback. Without a measured swing, arrivals are assumed to be random.
[[nodiscard]] Capacity initial_capacity(const Cost&, std::optional<double> swing, const PlannerConfig&);

}  // namespace dynaplan::plan::pipeline
