// What does one replica sustain within the targets?
//
// An engine at its limit meets the targets only on average. Queueing theory gives the headroom that random
// arrivals need.
#pragma once

#include "plan/pipeline/demand/demand.hpp"
#include "plan/pipeline/demand/headroom.hpp"
#include "plan/pipeline/measure/evidence.hpp"
#include "plan/pipeline/reserves/loss_budget.hpp"

namespace dynaplan::plan::pipeline {

// The misses of one measuring interval that more replicas would prevent, without any outcomes.
[[nodiscard]] Misses estimated_misses(const Work&);

class CapacityStage {
public:
    // Takes one measuring interval.
    // Returns the share of its requests that missed a target.
    double measure(const Work&, double decode_passes, const Demand&, const RoleTick&);
    [[nodiscard]] Capacity run(const Demand&, const Cost&, double usable_share, const RoleTick&,
                               const PlannerConfig&) const;
    // The same work has become a load that is `factor` times as high.
    void scale(double factor) {
        for (double* load : {&carrying_, &carried_}) *load = std::min(1.0, *load * factor);
    }
    [[nodiscard]] LossBudget& budget() { return budget_; }

    template <class Archive>
    void archive(Archive& a) {
        Dropped<double> gone;
        a(gone, missed_, requests_, Dropped<bool>{}, gone);
        a.added(gone, gone, gone, gone, gone, gone, gone, gone, budget_, carrying_, carried_);
    }

private:
    double missed_ = 0.0;  // decayed sums for the estimated attainment
    double requests_ = 0.0;
    double carrying_ = 0.0;  // the load that a replica has lately served in time,
    double carried_ = 0.0;   // and its peak, which fades
    LossBudget budget_;
};

}  // namespace dynaplan::plan::pipeline
