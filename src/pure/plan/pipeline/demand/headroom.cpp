#include "plan/pipeline/demand/headroom.hpp"

#include "plan/pipeline/measure/risk.hpp"
#include "plan/sizing/queueing.hpp"

namespace dynaplan::plan::pipeline {

namespace {

constexpr double headroom_deviations = 0.35;  // of the batch, per normal deviate of the attainment
constexpr double queueing_share = 0.6;        // of the spare servers of a queue; the margin provides the rest

}  // namespace

double Capacity::engines_for(double load) const {
    if (!(load > 0.0)) return 0.0;
    if (utilization) return load / std::min(*utilization, usable_share);
    load /= usable_share;
    const double queueing =
        prompt_share > 0.0 ? spare_servers(load * prompt_share, patience, late_share, 1.0) : 0.0;
    return load +
           (1.0 - relief) * std::max(queueing_share * randomness * queueing, deviations * std::sqrt(load));
}

Capacity initial_capacity(const Cost& cost, std::optional<double> swing, const PlannerConfig& config) {
    Capacity c;
    if (config.target_utilization) c.utilization = *config.target_utilization / 100.0;
    if (!cost.known) return c;
    c.unreachable = cost.ttft_unreachable() || cost.itl_unreachable();
    c.guessed = cost.guessed;
    c.unsettled = cost.unsettled;
    c.most = cost.most_capacity;
    c.late_share = allowed_misses(config.ttft_percentile, config);
    // Paced clients swing far less than random arrivals would, and need less headroom.
    if (swing) c.randomness = std::min(1.0, ratio(*swing, paced_share * cost.random_swing(), 1.0));

    // The requests in flight vary by the square root of the batch size.
    const double by_batch =
        cost.kind == EngineKind::prefill ? 0.0 : c.randomness / std::sqrt(std::max(1.0, cost.batch));
    const double tail =
        cost.bottleneck == Bottleneck::itl ? allowed_misses(config.itl_percentile, config) : c.late_share;
    // A full cache preempts requests, so it needs room for their whole variation.
    const double covered = cost.bottleneck == Bottleneck::kv_cache ? 1.0 : headroom_deviations;
    c.deviations = normal_deviate(tail) * covered * by_batch;
    if (cost.best.ttft > 0.0 && !cost.ttft_unreachable()) {
        const double service = cost.kind == EngineKind::prefill
                                   ? cost.per_request
                                   : std::min(cost.per_request, cost.prompt_tokens * cost.per_token);
        c.prompt_share = ratio(service, cost.per_request);
        c.patience = ratio(std::max(0.0, cost.planned.ttft - cost.best.ttft), service);
    }
    return c;
}

}  // namespace dynaplan::plan::pipeline
