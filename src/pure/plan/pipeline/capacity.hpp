// Stage 2: what does one replica sustain within the targets?
//
// An engine at its limit meets the targets only on average. Queueing theory gives the first guess of the
// headroom that random arrivals need. Feedback then moves it until the misses match slo_attainment.
#pragma once

#include "plan/pipeline/demand.hpp"
#include "plan/pipeline/evidence.hpp"

namespace dynaplan::plan::pipeline {

struct Capacity {
    std::optional<double> utilization;  // fixed by the configuration
    double deviations = 0.0;            // headroom for the batch size, per square root of load
    double prompt_share = 0.0;          // of the load
    double patience = 0.0;              // prompt service times that a request may wait
    double late_share = 0.0;            // of requests may miss the TTFT target
    double randomness = 1.0;            // 0 for evenly paced arrivals
    double feedback = 0.0;              // learned headroom, per square root of load
    bool met = true;                    // recent misses are within the allowed share
    bool unreachable = false;
    std::optional<double> attainment;  // estimated

    // The engines that serve this load within the targets; not rounded.
    [[nodiscard]] double engines_for(double load) const;
};

// The capacity before any feedback. Without a measured swing, arrivals are assumed to be random.
[[nodiscard]] Capacity initial_capacity(const Cost&, std::optional<double> swing, const PlannerConfig&);

// The misses of one measuring interval that more replicas would prevent, without any outcomes.
[[nodiscard]] Misses estimated_misses(const Work&, const Survey&);

class CapacityStage {
public:
    // Takes one measuring interval. `misses` are those that more replicas would prevent.
    void measure(const Work&, const Misses&, const Demand&, const Capacity&, const RoleTick&,
                 const PlannerConfig&);
    [[nodiscard]] Capacity run(const Demand&, const Cost&, const PlannerConfig&) const;

    template <class Archive>
    void archive(Archive& a) {
        a(feedback_, missed_, requests_, recovering_, incident_s_);
        a.added(estimate_above_);
    }

private:
    double feedback_ = 0.0;
    double missed_ = 0.0;  // decayed sums
    double requests_ = 0.0;
    double estimate_above_ = 0.0;  // all estimated misses less `missed_`
    bool recovering_ = false;      // from a shortage that headroom is not meant to cover
    double incident_s_ = 0.0;      // for how long
};

}  // namespace dynaplan::plan::pipeline
