// What a model that others have scaled would have cost and attained with Dynaplan.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "usage/what_if.hpp"
#include "wire/metrics/engine_history.hpp"

namespace dynaplan::estimate {

struct EstimateSettings {
    double slo_attainment = 99.0;
    double min_replicas = 1.0;
    std::optional<double> startup_s{};  // these two outrank what was measured
    std::optional<double> replica_gpus{};
    bool has_targets = false;  // both; otherwise the latencies must stay as they are
    std::vector<usage::WhatIf> what_ifs{};
};

// Why an estimate can be wrong.
enum class Doubt : std::uint8_t {
    unreadable,  // these withhold it,
    no_engines,
    idle,
    always_late,
    too_short,  // these make the confidence low,
    latency_unknown,
    overloaded,
    speed_changed,
    far_beyond_seen,
    below_setting,
    beyond_seen,  // these medium,
    gaps,
    under_a_week,
    startup_assumed,
    gpus_assumed  // and this changes only the unit
};
std::string_view to_string(Doubt);

enum class Confidence : std::uint8_t { none, low, medium, high };
std::string_view to_string(Confidence);

struct FleetFigures {
    double gpu_hours = 0.0;
    std::optional<double> attainment{};
};

// In replicas, as sums over the roles. It stands for the highest values of some steps.
struct ChartPoint {
    double load = 0.0;
    double replicas = 0.0;
    double advised = 0.0;
};

struct Estimate {
    std::string model{};
    std::string name_space{};
    std::string cluster{};
    std::set<Doubt> doubts{};
    std::vector<std::string> warnings{};
    double hours = 0.0;  // with data
    double requests = 0.0;
    std::optional<double> ttft_s{};
    std::optional<double> itl_s{};
    double startup_s = 0.0;
    double over_seen = 1.0;  // as in ReplicaCapacity
    std::optional<FleetFigures> actual{};
    std::optional<FleetFigures> advised{};
    std::vector<std::optional<FleetFigures>> what_ifs{};
    std::int64_t chart_start = 0;  // Unix seconds
    std::int64_t chart_step_s = 0;
    std::vector<std::optional<ChartPoint>> chart{};

    [[nodiscard]] Confidence confidence() const;
};

// Leaves the names empty.
[[nodiscard]] Estimate estimate_of(const wire::EngineHistory&, const EstimateSettings&);

}  // namespace dynaplan::estimate
