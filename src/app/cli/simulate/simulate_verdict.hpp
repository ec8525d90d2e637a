// Decides whether autoscaling pays: the configured policy against a static fleet and the tuned HPA.
#pragma once

#include <string>
#include <vector>

#include "app/cli/simulate/simulate_inputs.hpp"
#include "core/units.hpp"

namespace dynaplan::app {

// A static fleet is comparable if its attainment is at most this far below the policy's.
inline constexpr double comparable_attainment = 0.01;

struct FleetResult {
    std::string name{};
    std::string about{};
    double gpu_hours = 0.0;
    double attainment = 0.0;
};

struct RunFacts {
    Seconds length{0.0};
    Seconds startup{0.0};  // of the slowest role
    bool at_budget = false;
};

struct ScalingVerdict {
    FleetResult policy{};
    FleetResult fixed{};
    FleetResult hpa{};
    std::string outcome{};  // pays, does_not_pay, trade_off, misses_targets, too_short or targets_unreachable
    std::vector<std::string> sentences{};  // the conclusion first

    // The share of the other fleet's GPU-hours that the policy saves. Negative if it uses more.
    [[nodiscard]] double saving(const FleetResult& other) const;
};

// `fixed` is the cheapest comparable static fleet. `reachable` is the attainment with ample capacity.
ScalingVerdict judge_scaling(const FleetResult& policy, const FleetResult& fixed, const FleetResult& hpa,
                             double reachable, const RunFacts& run, const std::vector<Input>& inputs);

}  // namespace dynaplan::app
