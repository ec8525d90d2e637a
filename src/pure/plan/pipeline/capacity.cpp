#include "plan/pipeline/capacity.hpp"

#include "plan/sizing/queueing.hpp"

namespace dynaplan::plan::pipeline {

double Capacity::engines_for(double load) const {
    if (!(load > 0.0)) return 0.0;
    if (utilization) return load / *utilization;
    const double queueing = prompt_share > 0.0 ? spare_servers(load * prompt_share, patience, late_share,
                                                               tuning::queue_burstiness)
                                               : 0.0;
    const double initial = std::max(randomness * queueing, deviations * std::sqrt(load));
    return load + std::max(tuning::headroom_least_share * initial, initial + feedback * std::sqrt(load));
}

Capacity initial_capacity(const Cost& cost, std::optional<double> swing, const PlannerConfig& config) {
    Capacity c;
    if (config.target_utilization) c.utilization = *config.target_utilization / 100.0;
    if (!cost.known) return c;
    c.unreachable = cost.ttft_unreachable() || cost.itl_unreachable();
    c.late_share = allowed_misses(config.ttft_percentile, config);
    // Paced clients swing far less than random arrivals would, and need less headroom.
    if (swing) c.randomness = std::min(1.0, ratio(*swing, tuning::paced_share * cost.random_swing(), 1.0));

    // The requests in flight vary by the square root of the batch size.
    const double by_batch = cost.kind == EngineKind::prefill ? 0.0
                                                             : c.randomness * tuning::batch_deviations /
                                                                   std::sqrt(std::max(1.0, cost.batch));
    const double tail =
        cost.bottleneck == Bottleneck::itl ? allowed_misses(config.itl_percentile, config) : c.late_share;
    c.deviations = normal_deviate(tail) * std::max(by_batch, tuning::swing_deviations * swing.value_or(0.0));
    if (cost.bottleneck == Bottleneck::kv_cache) c.deviations *= tuning::kv_limit_headroom;
    if (cost.best.ttft > 0.0 && !cost.ttft_unreachable()) {
        const double service = cost.kind == EngineKind::prefill
                                   ? cost.per_request
                                   : std::min(cost.per_request, cost.prompt_tokens * cost.per_token);
        c.prompt_share = ratio(service, cost.per_request);
        c.patience = ratio(std::max(0.0, cost.planned.ttft - cost.best.ttft), service);
    }
    return c;
}

Capacity CapacityStage::run(const Demand& demand, const Cost& cost, const PlannerConfig& config) const {
    Capacity c = initial_capacity(cost, demand.swing, config);
    c.feedback = feedback_;
    if (requests_ >= 1.0 && !c.unreachable)
        c.attainment = std::clamp(1.0 - (missed_ + estimate_above_) / requests_, 0.0, 1.0);
    c.met =
        missed_ <=
        requests_ * allowed_misses(cost.kind == EngineKind::prefill ? Role::prefill : Role::decode, config);
    return c;
}

Misses estimated_misses(const Work& work, const Survey& survey) {
    const double late = survey.held_back && work.rejected <= 0.0 ? work.requests : work.late_requests;
    return {std::min(1.0, ratio(late + work.rejected, work.requests + work.rejected)),
            ratio(work.late_decodes, work.decodes)};
}

void CapacityStage::measure(const Work& work, const Misses& late, const Demand& demand,
                            const Capacity& capacity, const RoleTick& tick, const PlannerConfig& config) {
    if (work.passes <= 0.0 || !demand.measured) return;
    const Misses estimated = estimated_misses(work, tick.survey);
    const double all =
        std::max(std::min(1.0, estimated.ttft + ratio(work.unavoidable_requests, work.requests)),
                 estimated.itl + ratio(work.unavoidable_decodes, work.decodes));
    const double missed = std::max(late.ttft, late.itl);
    const double requests = work.requests + work.rejected;
    const double kept = std::exp(-work.elapsed / tuning::attainment_window_s);
    missed_ = kept * missed_ + missed * requests;
    estimate_above_ = kept * estimate_above_ + (all - missed) * requests;
    requests_ = kept * requests_ + requests;

    // 1 means that the misses are exactly those allowed.
    const double misses =
        late.ttft / capacity.late_share + late.itl / allowed_misses(config.itl_percentile, config);
    const double planned = capacity.engines_for(demand.forecast);
    // The result says something about the headroom only while the fleet is about as large as planned.
    const bool short_of_plan =
        tick.ready < tick.standing || tick.ready_engines() < std::max(demand.load, planned - tick.ranks);
    recovering_ = misses > 1.0 && (short_of_plan || (recovering_ && tick.survey.backlog.most > 0.0));
    incident_s_ = recovering_ ? incident_s_ + work.elapsed : 0.0;
    if (incident_s_ > tuning::incident_most_s || capacity.unreachable || capacity.utilization) return;
    if (misses < 1.0 &&
        tick.ready_engines() > capacity.engines_for(demand.load) + tuning::tested_replicas * tick.ranks)
        return;
    if (misses < 1.0 && !capacity.met) return;
    const double change =
        tuning::feedback_per_s * work.elapsed * (std::min(misses, tuning::feedback_miss_most) - 1.0);
    feedback_ = std::clamp(feedback_ + change, tuning::feedback_least, tuning::feedback_most);
}

}  // namespace dynaplan::plan::pipeline
