#include "plan/pipeline/decide/capacity.hpp"

namespace dynaplan::plan::pipeline {

// The gain is 1 when half of the budget is spent, which leaves the rest for incidents. A young planner starts
// there.
double CapacityStage::gain() const {
    const double prior = ratio(budget_, seconds_, 1.0) * tuning::memory_s;
    const double spent = ratio(2.0 * spent_ + prior, budget_ + prior, 1.0);
    return std::min(tuning::max_gain, tuning::min_gain + (1.0 - tuning::min_gain) * spent);
}

Capacity CapacityStage::run(const Demand& demand, const Cost& cost, const RoleTick& tick,
                            const PlannerConfig& config) const {
    Capacity c = initial_capacity(cost, demand.swing, config);
    // Preemption gives little warning, so a full KV cache keeps its headroom while nothing misses.
    c.gain = std::sqrt(std::max(tick.gain, cost.bottleneck == Bottleneck::kv_cache ? 1.0 : 0.0));
    if (requests_ >= 1.0 && !c.unreachable) c.attainment = std::clamp(1.0 - missed_ / requests_, 0.0, 1.0);
    c.futile = futile_s_ > tick.startup.count() + tuning::level_s;
    c.missing = demand.measured && burn_ > 1.0 && (spent_ > budget_ || c.futile);
    // The cached prompts of a removed engine are computed again, at most its whole cache within a minute.
    const double cached = cost.prompt_tokens * (ratio(1.0, cost.computed_share, 1.0) - 1.0) *
                          ratio(demand.load, tick.ready_engines() * cost.per_request);
    const double cache =
        cost.limits.kv_tokens > 0.0 ? cost.limits.kv_tokens / tuning::outcome_window_s : cached;
    c.recompute = cost.per_token * std::min(cached, cache);
    return c;
}

Misses estimated_misses(const Work& work, const FleetSummary& fleet) {
    const double late = fleet.held_back && work.rejected <= 0.0 ? work.requests : work.late_requests;
    return {std::min(1.0, ratio(late + work.rejected, work.requests + work.rejected)),
            ratio(work.late_decodes, work.decodes)};
}

void CapacityStage::measure(const Work& work, const Misses& late, const Demand& demand,
                            const Capacity& capacity, const RoleTick& tick, bool may_grow,
                            const PlannerConfig& config) {
    if (work.elapsed <= 0.0 || !demand.measured) return;
    const Misses estimated = estimated_misses(work, tick.fleet);
    const double all =
        std::max(std::min(1.0, estimated.ttft + ratio(work.unavoidable_requests, work.requests)),
                 estimated.itl + ratio(work.unavoidable_decodes, work.decodes));
    const double requests = work.requests + work.rejected;
    const double kept = std::exp(-work.elapsed / tuning::memory_s);
    missed_ = kept * missed_ + all * requests;
    requests_ = kept * requests_ + requests;

    // 1 means that the misses are exactly those allowed.
    const double burn =
        capacity.unreachable || requests <= 0.0
            ? 0.0
            : late.ttft / capacity.late_share + late.itl / allowed_misses(config.itl_percentile, config);
    burn_ += (std::min(burn, tuning::max_burn) - burn_) * std::min(1.0, work.elapsed / tuning::persist_s);
    // An incident is not held against the margins if replicas are refused, if it begins with a jump, or if it
    // outlasts the largest margins.
    futile_s_ =
        burn_ > 1.0 && (futile_s_ > 0.0 || gain() >= tuning::max_gain) ? futile_s_ + work.elapsed : 0.0;
    excused_ = !may_grow || demand.load > tuning::far_factor * tick.ready_engines() || capacity.futile ||
               (excused_ && burn_ > 1.0);
    const double lasting = std::exp(-work.elapsed / tuning::history_s);
    spent_ = lasting * spent_ + requests * std::min(burn, tuning::max_burn);
    spent_before_ = burn_ > 1.0 || excused_ ? lasting * spent_before_ : spent_;
    if (excused_) spent_ = spent_before_;
    budget_ = lasting * budget_ + requests;
    seconds_ = lasting * seconds_ + work.elapsed;
}

}  // namespace dynaplan::plan::pipeline
