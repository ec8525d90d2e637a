// What is wrong with a model, from its last tick, its decisions and what its adapters have found.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/config.hpp"
#include "core/effect.hpp"
#include "explain/condition.hpp"

namespace dynaplan::explain {

// The newest decisions, while none of them has been applied.
struct UnappliedOrders {
    std::string counts;  // of the newest, as in "4" or "2 + 4"
    TimePoint since{};
    std::int64_t failed = 0;  // also those that have timed out
    bool timed_out = false;   // the last of those
    bool is_open = false;     // the newest
    std::string refusal{};    // in the words of the cluster or the scheduler, if it gave any
};

// Fewer replicas are ready than the fleet has been told to run.
struct Shortfall {
    Replicas ready{};
    Replicas desired{};
    TimePoint since{};  // when a replica last came
};

// A worker that has requests, and runs no pass.
struct StuckEngine {
    Role role{};
    std::string worker_id;
    Seconds still_for{};
};

struct ModelFacts {
    const PlannerConfig& config;
    TimePoint now{};
    const DiagnosticsReport* report = nullptr;  // of the last tick
    std::vector<Hold> holds{};
    PerRole<std::optional<TimePoint>> silent_since{};  // while none of a role's engines is heard
    PerRole<std::optional<Shortfall>> shortfall{};
    std::vector<StuckEngine> stuck{};
    std::string scrape_error{};      // why engines cannot be found or read
    std::string refused_messages{};  // the cause, while all messages of the engines are refused
    std::optional<UnappliedOrders> unapplied{};
    Seconds startup{0.0};
    bool is_pinned = false;
    bool sees_pods = false;      // `found` has the conditions of the pods
    bool shares_budget = false;  // `found` has those of the budget
    Conditions found{};
};

// The worst first.
[[nodiscard]] Conditions conditions_of(ModelFacts);

// Those that the stages of one role have found.
[[nodiscard]] Conditions stage_conditions(const Stages&, std::optional<TimePoint> now);
// Set if the engines report too few of their passes for a figure.
[[nodiscard]] std::optional<Condition> sampling_condition(const DemandResult&);
[[nodiscard]] Condition obstacle_condition(const ObstacleResult&);
// Set if even an idle replica missed the TTFT target (prefill) or the ITL target (decode). An overloaded
// role shows too little of an idle replica to say so.
[[nodiscard]] std::optional<Condition> unreachable_target(const PlannerConfig&, const DiagnosticsReport&,
                                                          Role phase);

}  // namespace dynaplan::explain
