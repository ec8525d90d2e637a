#include "plan/pipeline/facts/capacity.hpp"

namespace dynaplan::plan::pipeline {

namespace {

constexpr double carried_memory_s = 3.0 * 86'400.0;  // outlasts a quiet weekend

}  // namespace

Capacity CapacityStage::run(const Demand& demand, const Cost& cost, double usable_share, const RoleTick& tick,
                            const PlannerConfig& config) const {
    Capacity c = initial_capacity(cost, demand.swing, config);
    c.carried = carried_;
    c.usable_share = usable_share;
    c.relief = demand.tuning.headroom_relief.value_or(0.0);
    if (!tick.rules.has(Rule::headroom)) c.deviations = c.prompt_share = 0.0;
    if (requests_ >= 1.0 && !c.unreachable && (demand.measured || tick.fleet.engines > 0))
        c.attainment = std::clamp(1.0 - missed_ / requests_, 0.0, 1.0);
    return c;
}

Misses estimated_misses(const Work& work) {
    return {std::min(1.0, ratio(work.late_requests, work.requests)), ratio(work.late_decodes, work.decodes)};
}

double CapacityStage::measure(const Work& work, double decode_passes, const Demand& demand,
                              const RoleTick& tick) {
    if (work.elapsed <= 0.0 || !demand.measured) return 0.0;
    Misses estimated = estimated_misses(work);
    const double waited = tick.fleet.held_back || (tick.fleet.severe && estimated.ttft + estimated.itl <= 0.0)
                              ? 1.0
                              : estimated.ttft;
    estimated.ttft = ratio(waited * work.requests + work.rejected, work.requests + work.rejected);
    const double requests = work.requests + work.rejected;
    // At a low rate, a request decodes in other intervals than the one in which it starts.
    const double missed =
        std::max(requests * std::min(1.0, estimated.ttft + ratio(work.unavoidable_requests, work.requests)),
                 ratio(work.late_decodes + work.unavoidable_decodes, decode_passes));
    const double kept = std::exp(-work.elapsed / usual_window_s);
    missed_ = kept * missed_ + missed;
    requests_ = kept * requests_ + requests;
    const double in_time = tick.fleet.breach ? 0.0 : 1.0 - std::min(1.0, estimated.ttft + estimated.itl);
    carrying_ += (in_time * std::min(1.0, ratio(demand.served, tick.ready_engines())) - carrying_) *
                 std::min(1.0, work.elapsed / settling_time_s);
    carried_ = std::max(carrying_, carried_ * std::exp(-work.elapsed / carried_memory_s));
    return std::min(1.0, ratio(missed, requests));
}

}  // namespace dynaplan::plan::pipeline
