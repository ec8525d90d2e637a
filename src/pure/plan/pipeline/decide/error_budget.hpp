// The feedback: the share of the error budget that is spent sets one gain for the drift margin and the
// headroom.
#pragma once

#include "plan/pipeline/measure/evidence.hpp"

namespace dynaplan::plan::pipeline {

struct ErrorBudget {
    // Takes one measuring interval, and its misses that more replicas might prevent. An incident lasts at
    // least as long as its trial.
    void measure(double elapsed, double requests, const Misses&, bool on_trial, const PlannerConfig&);
    // A trial has shown that replicas do not prevent the current incident.
    void refund_incident();
    [[nodiscard]] double gain() const;

    double spent = 0.0;  // decayed sums in requests, scaled so that they are equal if the budget is just met
    double budget = 0.0;
    double seconds = 0.0;
    double burn = 0.0;      // recent misses over the allowed ones
    double incident = 0.0;  // the part of `spent` since `burn` exceeded 1
};

}  // namespace dynaplan::plan::pipeline
