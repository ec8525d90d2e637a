// Runs a planner against a fluid fleet, records each step, and checks that the planner's state stays finite.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <optional>
#include <ostream>
#include <string>
#include <vector>

#include "core/reasons.hpp"
#include "core/stages.hpp"
#include "disturbance.hpp"
#include "fleet.hpp"

namespace dynaplan::unattended {

struct RoleStep {
    double ready = 0.0;
    double target = 0.0;
    Reason reason = Reason::no_change;
    std::optional<TrialResult> trial;
    std::vector<BaselineResult> baselines;
    DemandResult demand;
    CapacityResult capacity;
// tools/score also builds this against commits that have no tuning.
#if __has_include("core/tuning.hpp")
    std::optional<Tuning> tuning;
#endif
    std::optional<SafetyResult> safety;  // from any tick of the step
};

struct PoolStep {
    std::int64_t ready = 0;
    std::int64_t held = 0;  // ready or starting
    std::int64_t target = 0;
    PoolReason reason{};
    double replica_rps = 0.0;
};

// The fleet and the planner's last report after one step. Step i is at i * step_s.
struct Step {
    Requests requests;
    PerRole<RoleStep> role;
    std::vector<PoolStep> pools{};
    [[nodiscard]] bool has_trial() const { return role.prefill.trial || role.decode.trial; }
    [[nodiscard]] bool has_baseline() const {
        return !role.prefill.baselines.empty() || !role.decode.baselines.empty();
    }
};

struct Run {
    std::vector<Disturbance> disturbances;  // as they happened
    std::vector<Step> steps;
    std::string violation;     // the first of a rule that holds after every tick
    std::string checkpoint{};  // at the end
};

// Ends early if `hopeless` returns true after a step.
Run run(const Deployment&, std::vector<Disturbance>, const std::function<bool(const Run&)>& hopeless = {});

// Prints one line for every `every_s`.
void print_timeline(std::ostream&, const Deployment&, const Run&, const Run& twin, double every_s);

}  // namespace dynaplan::unattended
