// With pools: how far lost replicas have overspent the error budget, and so how long the mix covers a pool's
// loss.
#pragma once

#include "core/archive.hpp"
#include "core/config.hpp"

namespace dynaplan::plan::pipeline {

class LossBudget {
public:
    // Takes the share of all requests that missed. Losses are rare, so only their misses count in full,
    // however many they are.
    void charge(double elapsed, double missed, bool after_loss, Role, const PlannerConfig&);
    // How long a pool must keep its replicas before the mix stops covering their loss.
    [[nodiscard]] Seconds cover_time() const;

    template <class Archive>
    void archive(Archive& a) {
        Dropped<double> gone;
        a(gone, gone, gone, gone);
        a.added(overspent_s_, incident_s_);
    }

private:
    double overspent_s_ = 0.0;  // in seconds of the budget
    double incident_s_ = 0.0;   // what recent misses without a loss have added to it
};

}  // namespace dynaplan::plan::pipeline
