#include "plan/pipeline/decide/capacity.hpp"

namespace dynaplan::plan::pipeline {

namespace {

constexpr double budget_window_s = 3600.0;  // the error budget covers the requests of about this time
constexpr double prior_s = 600.0;           // of evidence outweigh the initial gain
constexpr double min_gain = 0.2;            // while nothing misses; misses begin abruptly near the limit
constexpr double max_gain = 3.0;            // misses that remain with this much are not for lack of replicas
constexpr double max_burn = 20.0;           // times the allowed misses; one incident has a bounded effect
constexpr double burn_window_s = 20.0;      // a shorter pause does not end an incident
constexpr double jump_factor = 1.5;         // times the ready engines; no margin covers this load
constexpr double attainment_window_s = 600.0;  // of the estimated attainment
constexpr double recompute_s = 60.0;           // the sessions of a removed engine return within this time

}  // namespace

// The gain is 1 when half of the budget is spent, which leaves the rest for incidents. A young planner starts
// there.
double CapacityStage::gain() const {
    const double prior = ratio(budget_, seconds_, 1.0) * prior_s;
    const double spent = ratio(2.0 * spent_ + prior, budget_ + prior, 1.0);
    return std::min(max_gain, min_gain + (1.0 - min_gain) * spent);
}

Capacity CapacityStage::run(const Demand& demand, const Cost& cost, const RoleTick& tick,
                            const PlannerConfig& config) const {
    Capacity c = initial_capacity(cost, demand.swing, config);
    // Preemption gives little warning, so a full KV cache keeps its headroom while nothing misses.
    c.gain = std::sqrt(std::max(tick.gain, cost.bottleneck == Bottleneck::kv_cache ? 1.0 : 0.0));
    if (requests_ >= 1.0 && !c.unreachable) c.attainment = std::clamp(1.0 - missed_ / requests_, 0.0, 1.0);
    c.futile = futile_s_ > tick.startup.count() + level_window_s;
    c.missing = demand.measured && burn_ > 1.0 && (spent_ > budget_ || c.futile);
    // The cached prompts of a removed engine are computed again, at most its whole cache within a minute.
    const double cached = cost.prompt_tokens * (ratio(1.0, cost.computed_share, 1.0) - 1.0) *
                          ratio(demand.load, tick.ready_engines() * cost.per_request);
    const double cache = cost.limits.kv_tokens > 0.0 ? cost.limits.kv_tokens / recompute_s : cached;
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
    const double kept = std::exp(-work.elapsed / attainment_window_s);
    missed_ = kept * missed_ + all * requests;
    requests_ = kept * requests_ + requests;

    // 1 means that the misses are exactly those allowed.
    const double burn =
        capacity.unreachable || requests <= 0.0
            ? 0.0
            : late.ttft / capacity.late_share + late.itl / allowed_misses(config.itl_percentile, config);
    burn_ += (std::min(burn, max_burn) - burn_) * std::min(1.0, work.elapsed / burn_window_s);
    // An incident is not held against the margins if replicas are refused, if it begins with a jump, or if it
    // outlasts the largest margins.
    futile_s_ = burn_ > 1.0 && (futile_s_ > 0.0 || gain() >= max_gain) ? futile_s_ + work.elapsed : 0.0;
    excused_ = !may_grow || demand.load > jump_factor * tick.ready_engines() || capacity.futile ||
               (excused_ && burn_ > 1.0);
    const double lasting = std::exp(-work.elapsed / budget_window_s);
    spent_ = lasting * spent_ + requests * std::min(burn, max_burn);
    spent_before_ = burn_ > 1.0 || excused_ ? lasting * spent_before_ : spent_;
    if (excused_) spent_ = spent_before_;
    budget_ = lasting * budget_ + requests;
    seconds_ = lasting * seconds_ + work.elapsed;
}

}  // namespace dynaplan::plan::pipeline
