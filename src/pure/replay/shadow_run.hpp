// Runs a planner over a journal that another policy revision wrote. The planner only recommends, and it
// adopts each recorded proposal. The recorded answers and replica counts therefore stay valid, and one
// changed decision does not change all later ones.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "core/tick.hpp"
#include "plan/planner.hpp"
#include "replay/run_report.hpp"
#include "wire/step/json_effect_reader.hpp"

namespace dynaplan::replay {

// Consecutive ticks at which this program decides differently, in the same way.
struct ChangedDecision {
    TimePoint first{};
    TimePoint last{};
    std::int64_t ticks = 0;
    ScalingTarget recorded;  // both roles empty: no decision
    ScalingTarget replayed;
};

class ShadowRun {
public:
    // `report` receives the recorded run.
    explicit ShadowRun(RunReport& report) : report_{report} {}

    // Leaves the planner in advisory mode.
    void take_event(plan::Planner&, const Event&);
    // Skips effects that this program does not know.
    void take_effect(plan::Planner&, std::string_view line);
    // Drops ticks whose recorded effects may be missing. Call it before changing to another planner.
    void restart();

    [[nodiscard]] const std::vector<ChangedDecision>& changes() const { return changes_; }

private:
    void compare(TimePoint, const ScalingTarget& recorded, const ScalingTarget& replayed);

    RunReport& report_;
    wire::EffectLineReader reader_;
    Effects replayed_;  // diagnostics of the last event that no recorded tick has matched yet
    Effects recorded_;  // of the tick that is being read
    std::vector<ChangedDecision> changes_;
    bool last_tick_differed_ = false;
};

}  // namespace dynaplan::replay
