// Decides whether autoscaling pays: the configured policy against what the user could have run instead.
#pragma once

#include <string>
#include <vector>

#include "app/cli/simulate/simulate_inputs.hpp"
#include "core/units.hpp"

namespace dynaplan::app {

// A fleet is comparable if its attainment is at most this far below another's.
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
    double setting = 0.0;    // slo_attainment, as a share
    double reachable = 0.0;  // the attainment with ample capacity
};

struct JudgedFleets {
    FleetResult policy{};
    FleetResult baseline{};  // the stated one, or else the smallest fixed fleet that reaches the setting
    bool stated = false;
    std::vector<FleetResult> untuned{};  // other autoscalers with usual settings
    FleetResult comparable_static{};     // this and the next are chosen in hindsight
    FleetResult tuned_hpa{};

    // The share of the other fleet's GPU-hours that the policy saves. Negative if it uses more.
    [[nodiscard]] double saving(const FleetResult& other) const;
};

struct ScalingVerdict {
    // pays, does_not_pay, trade_off, attains_more, misses_targets, too_short or targets_unreachable
    std::string outcome{};
    std::vector<std::string> sentences{};  // the conclusion first
};

ScalingVerdict judge_scaling(const JudgedFleets&, const RunFacts&, const std::vector<Input>& inputs);

}  // namespace dynaplan::app
