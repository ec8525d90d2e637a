#include "plan/pipeline/limits/limit.hpp"

#include "plan/pipeline/measure/guess.hpp"

namespace dynaplan::plan::pipeline {

namespace {

// A minimum of 0 means 1 while requests arrive, and while nothing could wake the role. Disrupted replicas
// come on top. So do lost ones, because the load may be too low or too unknown to ask for them.
Replicas minimum_of(Replicas count, std::optional<bool> can_wake, const Facts& facts,
                    const PlannerConfig& config) {
    const RoleTick& tick = facts.tick;
    const bool may_sleep = config.policy.scale_to_zero != ScaleToZero::never && can_wake.value_or(true) &&
                           (facts.demand.traffic.idle || tick.desired() == Replicas{0});
    const Replicas least =
        std::max({config.minimum(tick.role), tick.restraint.minimum_at_least.value_or(Replicas{0}),
                  tick.restraint.min_replicas, Replicas{may_sleep ? 0 : 1}});
    const bool runs = std::max(least, count) > Replicas{0};
    if (!runs) return least;
    // A larger role has a last load to ask for, and its lost replicas must not hold a budget.
    const Replicas lost = tick.restraint.lost;
    const Replicas replaced = lost <= least ? lost : Replicas{0};
    return std::max(least + tick.disrupted + replaced, tick.restraint.min_available);
}

}  // namespace

void clamp_to(Limited& out, Replicas count, ClampStage clamp, Reason reason) {
    if (count == out.result.replicas) return;
    out.result = {count, reason};
    out.clamps.push_back(clamp);
}

Limited limit_role(const Held& held, std::optional<Replicas> at_once, std::optional<bool> can_wake,
                   const Facts& facts, const PlannerConfig& config) {
    const RoleTick& tick = facts.tick;
    Limited out{held.result, {}, {}};
    if (held.frozen) return out;
    const Replicas known =
        std::max({tick.desired(), tick.ready, tick.restraint.growth_at_least.value_or(tick.ready)});
    const Replicas lowest = step_range(tick.desired(), config).first;
    // A capacity that is still unsure gets one doubling, which shows whether the guess was right.
    const Replicas doubled =
        std::max({tick.desired(), most_on_a_guess(tick.ready) + tick.unavailable, Replicas{2}});
    const Replicas step =
        std::min(step_range(known, config).second,
                 facts.capacity.is_unsure() || facts.capacity.unsettled ? doubled : Replicas{INT64_MAX});
    const Replicas highest = std::max(step, at_once ? *at_once + tick.unavailable : Replicas{0});
    clamp_to(out, std::clamp(out.result.replicas, lowest, highest), ClampStage::step, Reason::step_capped);
    // More replicas than desired may be ready, such as those of another leader. A role that is behind keeps
    // them.
    const bool behind =
        tick.fleet.breach || (tick.fleet.backlogged > 0 && out.result.replicas > tick.desired());
    if (behind && out.result.replicas != tick.desired() && out.result.replicas < tick.ready)
        out.result = {tick.ready, Reason::latency_breach};
    if (const Replicas minimum = minimum_of(held.result.replicas, can_wake, facts, config);
        out.result.replicas < minimum) {
        if (tick.restraint.ready_unknown && out.result.replicas == tick.desired()) {
            out.result.reason = Reason::engines_missing;  // the real fleet may be larger than the minimum
        } else {
            clamp_to(out, minimum, ClampStage::minimum, Reason::minimum_applied);
        }
    }
    const bool zero_wanted = config.policy.scale_to_zero != ScaleToZero::never &&
                             config.minimum(tick.role) == Replicas{0} &&
                             (facts.demand.basis == DemandBasis::idle || tick.desired() == Replicas{0});
    if (zero_wanted && !can_wake.value_or(false) && out.result.replicas == Replicas{1} &&
        (out.result.reason == Reason::minimum_applied || out.result.reason == Reason::no_change))
        out.result.reason = Reason::wake_unavailable;
    return out;
}

}  // namespace dynaplan::plan::pipeline
