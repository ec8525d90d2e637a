// Stage 2: what does one replica sustain within the targets?
//
// An engine at its limit meets the targets only on average. Queueing theory gives the headroom that random
// arrivals need. The error budget scales that headroom and the forecast margin.
#pragma once

#include "plan/pipeline/demand/demand.hpp"
#include "plan/pipeline/demand/headroom.hpp"
#include "plan/pipeline/measure/evidence.hpp"

namespace dynaplan::plan::pipeline {

// The misses of one measuring interval that more replicas would prevent, without any outcomes.
[[nodiscard]] Misses estimated_misses(const Work&, const FleetSummary&);

class CapacityStage {
public:
    // Takes one measuring interval. `misses` are those that more replicas would prevent. `may_grow` is false
    // while a budget or a hold refuses them.
    void measure(const Work&, const Misses&, const Demand&, const Capacity&, const RoleTick&, bool may_grow,
                 const PlannerConfig&);
    [[nodiscard]] Capacity run(const Demand&, const Cost&, const RoleTick&, const PlannerConfig&) const;
    // The factor on both margins.
    [[nodiscard]] double gain() const;

    template <class Archive>
    void archive(Archive& a) {
        Dropped<double> gone;
        a(gone, missed_, requests_, excused_, gone);
        a.added(gone, spent_, budget_, burn_, seconds_, futile_s_, spent_before_);
    }

private:
    double missed_ = 0.0;  // decayed sums for the estimated attainment
    double requests_ = 0.0;
    double spent_ = 0.0;  // decayed sums in requests, scaled so that they are equal if the budget is just met
    double spent_before_ = 0.0;  // the current incident
    double budget_ = 0.0;
    double seconds_ = 0.0;
    bool excused_ = false;   // the current incident is not held against the margins
    double futile_s_ = 0.0;  // for how long they have lasted since the gain was at its maximum
    double burn_ = 0.0;      // recent misses over the allowed ones
};

}  // namespace dynaplan::plan::pipeline
