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
        Seconds scale_up_window{0.0};  // of stabilization; at most that of a scale-down
        Replicas scale_up_pods{4};     // or 100% per sync period, whichever is more
        Seconds scale_down_window{300.0};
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
    queue,         // the sum of vllm:num_requests_waiting
    // Two triggers: the requests in flight, and one queued request per replica. llm-d's gateway holds what
    // saturated engines would queue, so the queues of both count.
    in_flight_or_queue,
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

enum class KedaGuide : std::uint8_t {
    vllm,   // github.com/vllm-project/production-stack, tutorials/20-keda-autoscaling.md
    llm_d,  // github.com/llm-d/llm-d, guides/workload-autoscaling/keda-epp, with the queue signal
};

// The guide's untuned ScaledObject. Its example of a maximum is replaced by the size of `ample`, the outcome
// of the largest static fleet that the limits allow. With at least one replica, KEDA leaves scaling to the
// HPA, so pollingInterval and cooldownPeriod have no effect.
HpaSettings keda_settings(KedaGuide, const Setup&, const Outcome& ample);

// An HPA on the request rate, at a share of the rate that a load test would find for one replica.
HpaSettings utilization_settings(double utilization, const Setup&, std::uint64_t seed, const Outcome& ample);

// Metrics are exact, whatever the engines' dialect. Those of the guides are current values, and the others
// are means over the last 30 s.
HpaRun run_hpa(const Setup& setup, const HpaSettings& settings, std::uint64_t seed);

// Searches in hindsight for the metric and targets that reach slo_attainment on the fewest GPU-hours. If
// `ample` does not reach it, the goal is `attainment_given_away` below `ample`. Below the goal, GPU-hours
// count twice, and 5% more for each point. maxReplicas is the size of `ample` or the peak demand, whichever
// does better. Takes 10 to 20 runs.
HpaRun tune_hpa(const Setup& setup, std::uint64_t seed, const Outcome& ample);

}  // namespace dynaplan::trial
