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

    template <class Archive>
    void archive(Archive& a) {
        a(correction_, requests_, seconds_, incident_);
    }

private:
    double correction_ = 0.0;  // of the gain that the setting suggests
    double requests_ = 0.0;    // decayed sums for the usual rate
    double seconds_ = 0.0;
    double incident_ = 0.0;  // what recent misses have added to the gain
};

}  // namespace dynaplan::plan::pipeline
