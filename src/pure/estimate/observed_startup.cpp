#include "estimate/observed_startup.hpp"

#include <algorithm>
#include <cmath>

#include "backtest/shadow_fleet.hpp"
#include "plan/fleet/startup_meter.hpp"

namespace dynaplan::estimate {

namespace {

// The history has only the GPUs of all roles, so both counts are in units of the smallest replica.
struct FleetCounts {
    Replicas held{};
    Replicas ready{};
};

FleetCounts counts_of(const backtest::Series::Point& point) {
    constexpr double most_replicas = 1e9;
    double unit = HUGE_VAL;
    double ready_gpus = 0.0;
    for (const Role role : all_roles) {
        const double gpus = point.role[role].replica_gpus;
        if (gpus > 0.0) unit = std::min(unit, gpus);
        ready_gpus += gpus * point.step.role[role].ready;
    }
    const auto count = [&](double gpus) {
        return Replicas{std::llround(std::min(gpus / unit, most_replicas))};
    };
    return {count(point.step.gpus), count(ready_gpus)};
}

}  // namespace

std::optional<double> observed_startup_s(const backtest::Series& series) {
    plan::StartupMeter meter;
    TimePoint now{};
    std::optional<Replicas> held;
    for (const backtest::Series::Point& point : series.points) {
        const FleetCounts counts = counts_of(point);
        now += Seconds{point.gap_s};
        if (!held || point.gap_s > backtest::longest_gap_s) {
            meter.forget_orders();
        } else if (counts.held > *held || counts.held < meter.highest_order()) {
            // A count that falls orders nothing, although it includes replicas that drain.
            meter.ordered(counts.held, counts.ready, now);
        }
        meter.counted(counts.ready, true, now);
        held = counts.held;
        now += Seconds{point.step.seconds};
    }
    const std::optional<Seconds> median = meter.median();
    return median ? std::optional{std::round(median->count())} : std::nullopt;
}

}  // namespace dynaplan::estimate
