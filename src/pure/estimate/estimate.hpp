// What a model that others have scaled would have cost and attained with Dynaplan.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "engines/engine_history.hpp"
#include "estimate/what_if.hpp"

namespace dynaplan::estimate {

struct EstimateSettings {
    std::optional<double> ttft_s{};  // empty: the latency that the engines deliver
    std::optional<double> itl_s{};
    double slo_attainment = 99.0;
    double min_replicas = 1.0;
    std::optional<double> startup_s{};  // these two outrank what was measured
    std::optional<double> replica_gpus{};
    std::vector<WhatIf> what_ifs{};
};

// Why an estimate can be wrong.
enum class Doubt : std::uint8_t {
    unreadable,  // these withhold it,
    no_engines,
    always_late,
    too_short,  // these make the confidence low,
    data_warning,
    latency_unknown,
    overloaded,
    speed_changed,
    capacity_bound,
    two_roles,
    below_setting,
    idle,  // these at most medium,
    gaps,
    under_a_week,
    startup_assumed,
    itl_per_token,
    far_beyond_seen,  // these widen its range,
    beyond_seen,
    gpus_assumed  // and this changes only the unit
};
std::string_view to_string(Doubt);

enum class Confidence : std::uint8_t { none, low, medium, high };
std::string_view to_string(Confidence);
// The most that this doubt allows.
[[nodiscard]] Confidence confidence_with(Doubt);
// The widest range of a saving that has a confidence above this one.
[[nodiscard]] double widest_range_above(Confidence);

struct Range {
    double least = 0.0;
    double most = 0.0;
};

struct FleetFigures {
    double gpu_hours = 0.0;
    std::optional<double> attainment{};
};

// What was counted as the replicas of a role.
struct CountedRole {
    Range replicas{};   // that served
    double gpus = 1.0;  // of one replica, like the next two
    std::size_t pods = 1;
    std::size_t ranks = 1;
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
    std::string group{};  // a label with its value, if only that tells it from another fleet
    std::string replica_label{};
    bool has_copies = false;
    PerRole<std::optional<CountedRole>> counted{};
    std::set<Doubt> doubts{};
    std::vector<std::string> warnings{};
    double hours = 0.0;  // with data
    double requests = 0.0;
    std::optional<double> ttft_s{};
    std::optional<double> itl_s{};
    double startup_s = 0.0;
    double over_seen = 1.0;           // the capacity of a replica over the most that one has carried
    std::optional<Range> capacity{};  // over the likely one, if that is far beyond what was seen
    std::optional<FleetFigures> actual{};
    std::optional<Range> actual_attainment{};  // as far as the buckets of the histograms tell
    double attainment_overlap = 0.0;  // the part of that range that requests which miss both targets cause
    std::optional<FleetFigures> advised{};
    Range advised_gpu_hours{};
    std::vector<FleetFigures> what_ifs{};
    std::int64_t chart_start = 0;  // Unix seconds
    std::int64_t chart_step_s = 0;
    std::vector<std::optional<ChartPoint>> chart{};

    // Shares of today's GPU-hours. Empty without an estimate.
    [[nodiscard]] std::optional<Range> saving() const;
    // The most that the width of that range allows.
    [[nodiscard]] Confidence confidence_of_range() const;
    // The lowest that the range and the doubts allow.
    [[nodiscard]] Confidence confidence() const;
};

// Leaves the names empty.
[[nodiscard]] Estimate estimate_of(const engines::EngineHistory&, const EstimateSettings&);

}  // namespace dynaplan::estimate
