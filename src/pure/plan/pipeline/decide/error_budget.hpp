// The feedback: the gain of the margin integrates the misses beyond the error budget, so that the attainment
// settles at its setting from either side.
#pragma once

#include "plan/pipeline/measure/evidence.hpp"

namespace dynaplan::plan::pipeline {

class ErrorBudget {
public:
    // Takes one measuring interval, and its misses that more margin would have prevented.
    void measure(double elapsed, double requests, const Misses&, Role, const PlannerConfig&);
    [[nodiscard]] double gain(Role, const PlannerConfig&) const;
    [[nodiscard]] bool overspent() const { return correction_ > 0.0; }
    // With pools, takes the share of all requests that missed. Losses are rare, so only their misses count in
    // full, however many they are.
    void charge(double elapsed, double missed, bool after_loss, Role, const PlannerConfig&);
    // How long a pool must keep its replicas before the mix stops covering their loss.
    [[nodiscard]] Seconds cover_time() const;

    template <class Archive>
    void archive(Archive& a) {
        a(correction_, requests_, seconds_, incident_);
        a.added(overspent_s_);
    }

private:
    double correction_ = 0.0;  // of the gain that the setting suggests
    double requests_ = 0.0;    // decayed sums for the usual rate
    double seconds_ = 0.0;
    double incident_ = 0.0;     // what recent misses have added to the gain
    double overspent_s_ = 0.0;  // in seconds of the budget
};

}  // namespace dynaplan::plan::pipeline
