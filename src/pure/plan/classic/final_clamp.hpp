// One clamp after the proposals of a threshold target under the default preset, in a fixed order: step bound,
// guard, minimum, budget. Each stage that changes a role's proposal writes its name into the role's `why`.
// Cases A14-A18, A21.
#pragma once

#include <optional>

#include "core/config.hpp"
#include "core/tick.hpp"
#include "plan/classic/budget.hpp"
#include "plan/classic/load_pass.hpp"

namespace dynaplan::plan {

struct ClampInput {
    TimePoint now{};
    bool arrivals = false;  // the last traffic reading counted a request
    bool idle = false;      // traffic has been idle for idle_windows
    const LoadProposal* load = nullptr;
    const PerRole<RoleFacts>* roles = nullptr;
    const PerRole<Restraint>* restraint = nullptr;
    const Budget* budget = nullptr;
};

struct ClampResult {
    std::optional<ScalingTarget> target;
    Reason reason = Reason::no_change;
    bool cancels = false;
    PerRole<std::optional<Replicas>> asked;
    PerRole<std::optional<Replicas>> without_budget;
    PerRole<std::optional<Reason>> held;  // a restraint kept the role from following its proposal
};

class FinalClamp {
public:
    explicit FinalClamp(const PlannerConfig& config) : config_{config} {}
    // `why` has an entry for each role of the mode; clamps are appended there.
    [[nodiscard]] ClampResult apply(const ClampInput&, Why& why) const;

private:
    struct Course {  // of one role through the stages
        Replicas standing{};
        Replicas wanted{};  // before any stage
        Replicas target{};
        Reason source = Reason::no_change;
        bool cancels = false;
        std::optional<Reason> held;
    };
    [[nodiscard]] Course proposal(const ClampInput&, Role) const;
    [[nodiscard]] Replicas minimum(const ClampInput&, Role) const;
    [[nodiscard]] bool lowering_sustained(const ClampInput&, const Restraint&) const;
    void guard(const ClampInput&, Role, Course&) const;
    void stage(Course&, Replicas value, ClampStage, std::vector<ClampStage>&) const;
    [[nodiscard]] static PerRole<Replicas> kept(const ClampInput&, const PerRole<Course>&);
    [[nodiscard]] std::optional<Reason> held_by(const Course&, const std::vector<ClampStage>&) const;
    [[nodiscard]] Reason reason_of(const Course&, const std::vector<ClampStage>&) const;

    const PlannerConfig& config_;
};

}  // namespace dynaplan::plan
