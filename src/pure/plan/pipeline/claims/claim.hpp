// Stage 3: how many replicas cover the demand, the backlog and the schedule, and how many are on trial?
#pragma once

#include "plan/pipeline/decide/capacity.hpp"
#include "plan/pipeline/decide/growth_check.hpp"
#include "plan/pipeline/decide/scheduled.hpp"

namespace dynaplan::plan::pipeline {

struct Recommendation {
    StageResult result;
    std::optional<Replicas> needed;  // for the demand alone; empty if it is unknown
    bool ready_suffice = false;      // the ready replicas carry the present load within the targets
    bool from_traffic = false;       // a traffic reading set the count
    Replicas on_trial{};             // the part of the result that has yet to prove that it helps
    Scheduled scheduled;
};

class RecommendStage {
public:
    // Call once per tick, before run(). Returns whether the fleet's breach counts yet.
    [[nodiscard]] bool observe(const Demand&, const RoleTick&);
    // `joining`: the other role is about to order, which blocks this one until the order is acknowledged.
    [[nodiscard]] Recommendation run(const Demand&, const Capacity&, const Growth&, const RoleTick&,
                                     const PlannerConfig&, bool joining) const;

    template <class Archive>
    void archive(Archive& a) {
        a(breach_since_, sudden_, Dropped<Replicas>{}, Dropped<std::optional<double>>{},
          Dropped<std::optional<std::array<double, 3>>>{}, Dropped<double>{}, Dropped<TimePoint>{});
        Dropped<double> gone;
        a.added(gone, gone, gone);
    }

private:
    std::optional<TimePoint> breach_since_;
    bool sudden_ = false;  // the breach has counted as severe
};

}  // namespace dynaplan::plan::pipeline
