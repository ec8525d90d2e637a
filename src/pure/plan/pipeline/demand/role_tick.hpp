// What every stage knows about a role at a tick.
#pragma once

#include <algorithm>
#include <cmath>
#include <utility>

#include "core/config.hpp"
#include "core/tick.hpp"
#include "plan/pipeline/measure/meter.hpp"
#include "plan/pipeline/measure/risk.hpp"
#include "plan/pipeline/measure/rules.hpp"
#include "plan/pipeline/measure/scales.hpp"

namespace dynaplan::plan::pipeline {

// How long a role must be without requests before it goes to its minimum.
inline Seconds idle_time(const PlannerConfig& config) {
    return static_cast<double>(config.policy.idle_windows) * config.throughput_adjustment_interval;
}

// The lowest and highest count that one decision may set.
inline std::pair<Replicas, Replicas> step_range(Replicas from, const PlannerConfig& config) {
    constexpr int step_factor = 3;  // the default limit of one decision, as a factor on the size of a role
    const Replicas step{config.policy.decision_step_max.value_or(default_step_max)};
    if (step == Replicas{0}) return {Replicas{0}, Replicas{INT64_MAX}};
    const std::int64_t factor = config.policy.decision_step_max ? 1 : step_factor;
    return {std::min(from - step, Replicas{(from.count() + factor - 1) / factor}),
            std::max(from + step, Replicas{from.count() * factor})};
}

// By how much the load without batch work may be below or above its estimate, in engines.
struct BatchDoubt {
    double below = 0.0;
    double above = 0.0;

    template <class Archive>
    void archive(Archive& a) {
        a(below, above);
    }
};

struct RoleTick {
    Role role{};
    TimePoint now{};
    Rules rules;
    bool is_left_out = false;  // an operator has taken this time out of the patterns
    Replicas ready{};
    std::optional<Replicas> expected;
    Replicas counted_replicas{};  // ready and starting
    Replicas unavailable{};       // lost, overdue, stuck or disrupted, and to be replaced if needed
    Replicas stuck{};
    Replicas disrupted{};          // of the ready ones, which serve until they are removed
    double ranks = 1.0;            // engines per replica
    double engine_weight = 1.0;    // of a mean reporting engine, in engines of the reference pool
    double engine_level = 1.0;     // how far its pool can raise that; `ready` includes it
    double warm_engines = 0.0;     // that a quick pool can add to a burst
    std::optional<Tuning> tuning;  // empty until the backtest has run
    Seconds startup{0.0};
    Seconds blocked{
        0.0};  // how long a scale-up is expected to stay unacknowledged, which blocks the next one
    Restraint restraint;
    FleetSummary fleet;
    BatchDoubt batch_doubt;
    double released = 0.0;       // requests that have just left a queue in front of the engines
    double backlog_share = 0.0;  // of the requests from prefill, by which its queue has just fallen
    bool unserved = false;    // more requests than the baseline wait in front of the engines, or are rejected
    bool uncovering = false;  // the load may rise only because a trial lets more requests in
    bool wakes_by_other_means = false;  // than traffic readings
    bool awaited = false;  // within the idle time, a request went unserved or nothing could serve
    std::optional<TimePoint> gateway_silent_since;  // or passes nothing; until a deadline
    const ScheduleSet* schedule = nullptr;
    double request_load = 0.0;  // of 1 request per second at a high load, in engines; 0 while it is unknown

    Seconds lead{0.0};  // how long before a range its replicas are ordered

    [[nodiscard]] bool blocks_next_order() const { return blocked.count() > 2.0 * max_step_s; }
    [[nodiscard]] Replicas desired() const { return counted_replicas + unavailable; }
    [[nodiscard]] double ready_engines() const { return static_cast<double>(ready.count()) * ranks; }
    [[nodiscard]] Replicas replicas_for(double engines) const {
        const double count = std::ceil(engines / ranks - rounding_error);
        return Replicas{count > 0.0 ? static_cast<std::int64_t>(std::min(count, most_replicas)) : 0};
    }
};

}  // namespace dynaplan::plan::pipeline
