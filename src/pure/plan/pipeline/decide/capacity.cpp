#include "plan/pipeline/decide/capacity.hpp"

namespace dynaplan::plan::pipeline {

namespace {

constexpr double attainment_window_s = 600.0;  // of the estimated attainment
constexpr double recompute_s = 60.0;           // the sessions of a removed engine return within this time

}  // namespace

Capacity CapacityStage::run(const Demand& demand, const Cost& cost, const RoleTick& tick,
                            const PlannerConfig& config) const {
    Capacity c = initial_capacity(cost, demand.swing, config);
    // Preemption gives little warning, so a full KV cache keeps its headroom while nothing misses.
    c.gain = std::sqrt(std::max(tick.gain, cost.bottleneck == Bottleneck::kv_cache ? 1.0 : 0.0));
    c.gain = tick.rules.part(Rule::headroom, c.gain);
    c.missing = budget_.burn > 1.0;
    if (requests_ >= 1.0 && !c.unreachable) c.attainment = std::clamp(1.0 - missed_ / requests_, 0.0, 1.0);
    // The cached prompts of a removed engine are computed again, at most its whole cache within a minute.
    const double cached = cost.prompt_tokens * (ratio(1.0, cost.computed_share, 1.0) - 1.0) *
                          ratio(demand.load, tick.ready_engines() * cost.per_request);
    const double cache = cost.limits.kv_tokens > 0.0 ? cost.limits.kv_tokens / recompute_s : cached;
    c.recompute = tick.rules.part(Rule::cache_recompute, cost.per_token * std::min(cached, cache));
    return c;
}

void apply_burst_floor(Demand& demand, Capacity& capacity) {
    Capacity full = capacity;
    full.utilization = capacity.utilization.value_or(1.0);
    // The floor has the height of the bursts, so their rises are not extrapolated.
    const bool covers = demand.usual_bursts && !capacity.missing && demand.margin_parts.losses <= 0.0 &&
                        demand.basis != DemandBasis::predictor && demand.basis != DemandBasis::recurrence;
    if (!covers && full.engines_for(demand.burst_floor) <= capacity.engines_for(demand.forecast)) return;
    capacity = full;
    demand.basis = DemandBasis::bursts;
    demand.forecast = demand.burst_floor;
    demand.load_until_next_order = std::max(covers ? 0.0 : demand.load_until_next_order, demand.burst_floor);
    demand.margin = demand.swing = 0.0;
    demand.margin_parts = {};
}

Misses estimated_misses(const Work& work) {
    return {std::min(1.0, ratio(work.late_requests, work.requests)), ratio(work.late_decodes, work.decodes)};
}

void CapacityStage::measure(const Work& work, const Misses& late, const Demand& demand, const RoleTick& tick,
                            bool on_trial, const PlannerConfig& config) {
    if (work.elapsed <= 0.0 || !demand.measured) return;
    Misses estimated = estimated_misses(work);
    const double waited = tick.fleet.held_back ? 1.0 : estimated.ttft;
    estimated.ttft = ratio(waited * work.requests + work.rejected, work.requests + work.rejected);
    const double all =
        std::max(std::min(1.0, estimated.ttft + ratio(work.unavoidable_requests, work.requests)),
                 estimated.itl + ratio(work.unavoidable_decodes, work.decodes));
    const double requests = work.requests + work.rejected;
    const double kept = std::exp(-work.elapsed / attainment_window_s);
    missed_ = kept * missed_ + all * requests;
    requests_ = kept * requests_ + requests;
    budget_.measure(work.elapsed, requests, late, on_trial, config);
}

}  // namespace dynaplan::plan::pipeline
