// Writes the stages' results into the answer of a tick: the decision, its explanation and the diagnostics.
#pragma once

#include "plan/pipeline/limits/allocation.hpp"
#include "plan/pipeline/limits/stabilize.hpp"

namespace dynaplan::plan::pipeline {

// What each stage has made of one role.
struct RoleStages {
    const Facts& facts;
    const Recommendation& recommended;
    const Stabilized& stabilized;
    const Held& held;
    const Allocated& allocated;
    const Limited& limited;  // of the decision, like the next one
    const PooledResult& pooled;
};

struct TickStages {
    const PerRole<Facts>& facts;
    const PerRole<Recommendation>& recommended;
    const PerRole<Stabilized>& stabilized;
    const PerRole<Held>& held;
    const PerRole<Allocated>& allocated;
    const PerRole<Decided>& decided;

    [[nodiscard]] RoleStages operator[](Role r) const {
        return {facts[r],     recommended[r],     stabilized[r],    held[r],
                allocated[r], decided[r].limited, decided[r].pooled};
    }
};

// Call with TickResult::measured set.
void write_role(const RoleStages&, const Meter&, const Evidence&, double tokens_per_pass,
                const PlannerConfig&, TickResult&);
// Call after write_role() for each role of the mode.
void write_decision(const TickStages&, const ScheduledTick&, const PlannerConfig&, TickResult&);
// With pools, call these afterwards, in the same way.
void write_pools(const RoleStages&, const MixStage&, const Meter&, const TickInput&, const PlannerConfig&,
                 TickResult&);
void write_pool_decision(const TickStages&, const TickInput&, const PlannerConfig&, TickResult&);

}  // namespace dynaplan::plan::pipeline
