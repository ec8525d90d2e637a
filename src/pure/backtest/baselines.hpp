// What other ways of sizing would have cost and attained on the same load, within the same limits.
#pragma once

#include <optional>
#include <vector>

#include "backtest/calibration.hpp"
#include "backtest/shadow_fleet.hpp"

namespace dynaplan::backtest {

// Over the time of the series.
struct Alternative {
    double attainment = 0.0;
    // What it takes more than the real fleet did. Below 0, it takes less.
    double more_gpu_s = 0.0;
    double more_cost = 0.0;
    // The same, but a time in which the real fleet was short of its load is never in that fleet's favor.
    double saved_gpu_s = 0.0;
    double saved_cost = 0.0;
};

// A Kubernetes HPA that knows the true utilization.
struct HpaSettings {
    double utilization = 1.0;
    double window_s = 0.0;  // of its scale-down stabilization
    double minimum = 0.0;
};

[[nodiscard]] ShadowRun run_fixed(const Course&, double replicas);
[[nodiscard]] ShadowRun run_hpa(const Course&, const HpaSettings&);

struct Baselines {
    Calibration calibration;
    // The smallest fixed fleet that reaches the setting, or comes as close as the limits allow.
    Alternative fixed;
    PerRole<std::optional<double>> fixed_replicas;
    // Fewer, if the real fleet was below the setting: those for the load that it served.
    PerRole<std::optional<double>> served_replicas;
    // The cheapest HPA that reaches it, tuned in hindsight. A role without settings is best served by its
    // fixed fleet.
    Alternative hpa;
    PerRole<std::optional<HpaSettings>> hpa_settings;
};

// The series must have a point.
[[nodiscard]] Baselines baselines_of(const Series&);

// What the default policy would have done.
struct Advice {
    Alternative sums;
    PerRole<std::vector<double>> replicas;  // at each point
};
[[nodiscard]] Advice advise(const Series&, const Calibration&);
// The same for a series in which others sized the fleet, and whose misses calibrate it.
[[nodiscard]] inline Alternative advice_of(const Series& series) {
    return advise(series, calibrate(series)).sums;
}

}  // namespace dynaplan::backtest
