// Proposes latency targets from the idle latency, and sizes the roles for each as a tick would.
#pragma once

#include <span>

#include "plan/pipeline/explain/target_survey.hpp"
#include "plan/pipeline/facts/facts.hpp"
#include "plan/pipeline/measure/recent_values.hpp"

namespace dynaplan::plan::pipeline {

// The demand of the last tick. It is in requests per second, because a load depends on the targets.
struct SurveyedDemand {
    double forecast_rps = 0.0;
    double peak_rps = 0.0;
    double swing = 0.0;  // over that of random arrivals
    double usable_share = 1.0;
    double ranks = 1.0;
};
[[nodiscard]] std::optional<SurveyedDemand> surveyed_demand(const Facts&, const Cost&, double highest_load);

// The measurements for a choice of targets. They are not stored, because no effect depends on them.
struct Surveyed {
    void age(TimePoint now) {
        const Seconds elapsed = now - at.value_or(now);
        at = now;
        ttft_ms.age(elapsed.count());
        itl_ms.age(elapsed.count());
    }

    std::optional<TimePoint> at;
    RecentValues ttft_ms;
    RecentValues itl_ms;
    PerRole<std::optional<SurveyedDemand>> demand;
};

struct SurveyedRole {
    Role role{};
    const Meter* meter = nullptr;
    SurveyedDemand demand;
};

// Sets the idle latencies and the options. A decode pass may take `pass_per_itl` times the ITL target.
void add_target_options(std::span<const SurveyedRole>, double pass_per_itl, const PlannerConfig&,
                        TargetSurvey&);

[[nodiscard]] LatencySummary percentiles_of(const RecentValues& milliseconds);

}  // namespace dynaplan::plan::pipeline
