// A comparison in figures: one row for each policy and each fleet to compare with, means over the seeds.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "app/cli/simulate/simulate_runs.hpp"
#include "app/cli/simulate/simulate_verdict.hpp"

namespace dynaplan::app {

struct SummaryRow {
    std::string name;
    std::string about;  // of a baseline: its size or settings
    bool policy = false;
    // Parts of the requests; the spread is between the best and the worst seed.
    double attainment = 0.0;
    double attainment_spread = 0.0;
    double ttft_attainment = 0.0;
    double itl_attainment = 0.0;
    std::optional<double> shortfall;     // attainment below the fleet that is never short
    std::optional<double> gpu_ratio;     // GPU-hours over the clairvoyant schedule's
    std::optional<double> static_ratio;  // goodput per GPU over the best static fleet's
    Millis ttft_median{0.0};
    Millis ttft_p95{0.0};
    Millis ttft_p99{0.0};
    Millis itl_median{0.0};
    Millis itl_p95{0.0};
    Millis itl_p99{0.0};
    double goodput = 0.0;  // requests/s
    double goodput_per_gpu = 0.0;
    double gpu_hours = 0.0;
    double actions_per_hour = 0.0;
    double reversals_per_hour = 0.0;
    Seconds above_target{0.0};
    std::map<Reason, Seconds> above_target_by_reason;
    Seconds silent_hold{0.0};        // the longest of any seed
    std::int64_t below_minimum = 0;  // decisions, of all seeds
    std::int64_t over_budget = 0;
    std::int64_t requests = 0;  // of the first seed
    std::int64_t refused = 0;
    std::int64_t lost = 0;
    std::int64_t cut = 0;
};

// Policies in the order given, then the fleets to compare with.
std::vector<SummaryRow> summarise(const Comparison&);

// Empty without baselines.
std::optional<ScalingVerdict> verdict_of(const Comparison&);

// For people, with a line on what the columns mean.
std::string summary_text(const std::vector<SummaryRow>&);

}  // namespace dynaplan::app
