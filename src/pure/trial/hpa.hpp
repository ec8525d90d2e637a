// A baseline: one Kubernetes HorizontalPodAutoscaler per role, on an external metric with an AverageValue
// target, as KEDA configures it for a Prometheus query.
#pragma once

#include <cstdint>
#include <deque>

#include "trial/trial.hpp"

namespace dynaplan::trial {

// The controller with the default behavior from
// https://kubernetes.io/docs/tasks/run-application/horizontal-pod-autoscale/
class Hpa {
public:
    static constexpr Seconds sync_period{15.0};

    struct Spec {
        double target = 1.0;  // value of the metric per replica, above 0
        Replicas min_replicas{1};
        Replicas max_replicas{1};
    };

    Hpa(const Spec& spec, Replicas initial) : spec_{spec}, current_{initial}, recommendations_{initial} {}

    // Call once per sync period with the metric summed over the role. Returns the desired replicas.
    Replicas sync(double metric);

private:
    Spec spec_;
    Replicas current_;
    std::deque<Replicas> recommendations_;  // within the stabilization window
};

enum class HpaMetric : std::uint8_t {
    request_rate,  // requests per second at the frontend
    in_flight,     // running and waiting requests of the role
};

struct HpaSettings {
    HpaMetric metric = HpaMetric::request_rate;
    PerRole<Hpa::Spec> role;
};

struct HpaRun {
    HpaSettings settings;
    Outcome outcome;
    PerRole<double> in_flight_per_replica;  // median over the run
};

// Metrics are exact and averaged over the last 30 s, whatever the engines' dialect.
HpaRun run_hpa(const Setup& setup, const HpaSettings& settings, std::uint64_t seed);

// Searches in hindsight for the metric and targets with the fewest GPU-hours. Each point of attainment that
// is more than `attainment_given_away` below `ample` counts as 5% more GPU-hours. `ample` is the outcome of
// never_short(). maxReplicas is its size or the peak demand, whichever does better. Takes 10 to 20 runs.
HpaRun tune_hpa(const Setup& setup, std::uint64_t seed, const Outcome& ample);

}  // namespace dynaplan::trial
