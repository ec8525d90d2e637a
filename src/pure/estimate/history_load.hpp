// The load of each step of a history, by the planner's own model of capacity: it fits the time of a pass to
// the engines' counters, and prices their tokens on engines that run at their limit.
#pragma once

#include <optional>
#include <vector>

#include "engines/engine_history.hpp"
#include "plan/pipeline/measure/cost.hpp"

namespace dynaplan::estimate {

struct HistoryLoad {
    std::vector<double> load{};  // in replicas, for each step
    double carried = 1.0;        // the load that one replica is known to carry without a queue
    bool is_bound = false;       // the history shows only that a replica carries at least this much
    double speed_spread = 1.0;   // the pass time of the slowest part of the period over that of the fastest
    double saturation = 1.0;     // the load of one replica at which a queue grows, at any latency
    plan::pipeline::Cost cost{};
    double ranks = 1.0;  // of a replica

    // For each step, as in backtest::RoleTerms.
    [[nodiscard]] std::vector<double> headroom(double slo_attainment) const;
    // The lowest load at which a replica can be full. What it has carried is a mean, so it also had room for
    // the peaks of random arrivals.
    [[nodiscard]] double lowest_limit(const engines::RoleHistory&, double slo_attainment) const;
};

// Its engines had a queue, so some of the requests that arrived may never have been served.
[[nodiscard]] bool is_overloaded(const engines::RoleHistory&, std::size_t step);

// In seconds. An empty one is unknown.
struct RoleTargets {
    std::optional<double> ttft{};
    std::optional<double> itl{};
    std::optional<double> usual_ttft{};  // that the engines delivered
};

// The role must have served requests.
[[nodiscard]] HistoryLoad load_of(const engines::RoleHistory&, double step_s, plan::EngineKind,
                                  const RoleTargets&);

}  // namespace dynaplan::estimate
