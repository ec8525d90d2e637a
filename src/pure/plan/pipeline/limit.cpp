#include "plan/pipeline/limit.hpp"

#include "plan/sizing/budget.hpp"

namespace dynaplan::plan::pipeline {

namespace {

void clamp_to(Limited& out, Replicas count, ClampStage clamp, Reason reason) {
    if (count == out.result.replicas) return;
    out.result = {count, reason};
    out.clamps.push_back(clamp);
}

// A minimum of 0 means 1 while requests arrive, and while nothing could wake the role.
Replicas minimum_of(const LimitInput& in, const PlannerConfig& config) {
    const RoleTick& tick = *in.tick;
    const bool may_sleep = config.policy.scale_to_zero != ScaleToZero::never && in.can_wake.value_or(true) &&
                           (in.idle || tick.desired() == Replicas{0});
    return std::max({config.minimum(tick.role), tick.restraint.minimum_at_least.value_or(Replicas{0}),
                     Replicas{may_sleep ? 0 : 1}});
}

Limited limit_role(const LimitInput& in, const PlannerConfig& config) {
    const RoleTick& tick = *in.tick;
    Limited out{in.held.result, in.held.result.replicas, {}};
    if (in.held.frozen) return out;
    const Replicas known =
        std::max({tick.desired(), tick.ready, tick.restraint.growth_at_least.value_or(tick.ready)});
    clamp_to(out,
             std::clamp(out.result.replicas, step_range(tick.desired(), config).first,
                        step_range(known, config).second),
             ClampStage::step, Reason::step_capped);
    // More replicas than desired may be ready, such as those of another leader. An overloaded role keeps
    // them.
    if (tick.survey.breach && out.result.replicas != tick.desired() && out.result.replicas < tick.ready)
        out.result = {tick.ready, Reason::latency_breach};
    if (const Replicas minimum = minimum_of(in, config); out.result.replicas < minimum) {
        if (tick.restraint.ready_unknown && out.result.replicas == tick.desired()) {
            out.result.reason = Reason::engines_missing;  // the real fleet may be larger than the minimum
        } else {
            clamp_to(out, minimum, ClampStage::minimum, Reason::minimum_applied);
        }
    }
    const bool zero_wanted = config.policy.scale_to_zero != ScaleToZero::never &&
                             config.minimum(tick.role) == Replicas{0} &&
                             (in.resting || tick.desired() == Replicas{0});
    if (zero_wanted && !in.can_wake.value_or(false) && out.result.replicas == Replicas{1} &&
        (out.result.reason == Reason::minimum_applied || out.result.reason == Reason::no_change))
        out.result.reason = Reason::wake_unavailable;
    out.without_budget = out.result.replicas;
    return out;
}

// The replicas that the other role's growth may not take: all that stand, unless that role is clearly below
// its share of the budget.
PerRole<Replicas> protected_counts(const PerRole<LimitInput>& in, const Budget& budget) {
    PerRole<Replicas> kept{in.prefill.tick->desired(), in.decode.tick->desired()};
    if (budget_pair_shrink_only(budget, kept, kept) != kept)
        kept = {in.prefill.tick->ready, in.decode.tick->ready};
    if (!in.prefill.needed || !in.decode.needed) return kept;
    const PerRole<Replicas> fair = budget_pair_reference(
        budget, {std::max(*in.prefill.needed, Replicas{1}), std::max(*in.decode.needed, Replicas{1})});
    for (const Role role : all_roles) {
        const Role other = role == Role::prefill ? Role::decode : Role::prefill;
        const bool short_of_share =
            static_cast<double>(fair[other].count()) >
            tuning::short_factor * static_cast<double>(in[other].tick->desired().count());
        const Restraint& restraint = in[role].tick->restraint;
        if (short_of_share && !restraint.closed && !restraint.shrink_blocked)
            kept[role] = std::min(kept[role], fair[role]);
    }
    return kept;
}

}  // namespace

std::pair<Replicas, Replicas> step_range(Replicas from, const PlannerConfig& config) {
    const Replicas step{config.policy.decision_step_max.value_or(default_step_max)};
    if (step == Replicas{0}) return {Replicas{0}, Replicas{INT64_MAX}};
    const std::int64_t factor = config.policy.decision_step_max ? 1 : tuning::step_factor;
    return {std::min(from - step, Replicas{(from.count() + factor - 1) / factor}),
            std::max(from + step, Replicas{from.count() * factor})};
}

PerRole<Limited> limit(const PerRole<LimitInput>& in, const PlannerConfig& config) {
    PerRole<Limited> out;
    PerRole<Replicas> wanted;
    for (const Role role : all_roles) {
        if (in[role].tick != nullptr) out[role] = limit_role(in[role], config);
        wanted[role] = out[role].result.replicas;
    }
    const Budget budget{Gpus{config.max_gpu_budget},
                        {config.minimum(Role::prefill), config.minimum(Role::decode)},
                        {in.prefill.gpus, in.decode.gpus}};
    for (const Role role : all_roles) {
        if (in[role].tick == nullptr || in[role].held.frozen) continue;
        const Role other = role == Role::prefill ? Role::decode : Role::prefill;
        Replicas allowed;
        if (in[other].tick == nullptr) {
            allowed = budget_single_shrink_only(budget, role, wanted[role], in[role].tick->ready);
        } else if (in[other].held.frozen) {
            allowed = budget_beside(budget, role, wanted[role], in[role].tick->desired(), wanted[other]);
        } else {
            allowed = budget_pair_shrink_only(budget, wanted, protected_counts(in, budget))[role];
        }
        clamp_to(out[role], allowed, ClampStage::budget, Reason::budget_capped);
    }
    // A role does not give up GPUs that the other one cannot use.
    for (const Role role : all_roles) {
        const Role other = role == Role::prefill ? Role::decode : Role::prefill;
        if (in[role].tick == nullptr || in[other].tick == nullptr) continue;
        Replicas& count = out[role].result.replicas;
        const Replicas kept = std::min(wanted[role], in[role].tick->desired());
        if (count < kept) count = budget_beside(budget, role, kept, count, out[other].result.replicas);
    }
    return out;
}

}  // namespace dynaplan::plan::pipeline
