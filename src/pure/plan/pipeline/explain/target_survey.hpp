// What an operator needs in order to choose latency targets. It is made on request, and no decision reads it.
#pragma once

#include <optional>
#include <vector>

#include "core/role.hpp"
#include "core/units.hpp"

namespace dynaplan::plan {

struct LatencySummary {
    std::optional<Millis> idle;  // estimated for a mean request on an idle replica
    std::optional<Millis> p50;   // measured over about 10 minutes
    std::optional<Millis> p90;
    std::optional<Millis> p99;
};

// A pair of targets, and the replicas that it needs without a minimum, maximum or budget.
struct TargetOption {
    Millis ttft{0.0};
    Millis itl{0.0};
    PerRole<Replicas> now{};
    PerRole<Replicas> at_peak{};  // of the 5-minute means of the last days
};

struct TargetSurvey {
    LatencySummary ttft;
    LatencySummary itl;
    std::vector<TargetOption> options;  // the strictest first; empty until the load is measured
    bool itl_guessed = false;           // no pass shows that the configured ITL target is within reach
};

}  // namespace dynaplan::plan
