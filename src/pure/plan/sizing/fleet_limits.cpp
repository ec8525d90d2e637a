#include "plan/sizing/fleet_limits.hpp"

#include <algorithm>
#include <cmath>
#include <limits>

#include "plan/sizing/allocator.hpp"

namespace dynaplan::plan {

namespace {

using Plans = PerRole<RolePlan>;

Role other_of(Role role) { return role == Role::prefill ? Role::decode : Role::prefill; }

Replicas replicas(double count) {
    constexpr double most = 1e15;
    return Replicas{static_cast<std::int64_t>(std::clamp(count, 0.0, most))};
}

// GPUs or watts.
struct Resource {
    PerRole<double> each;
    double limit = 0.0;

    [[nodiscard]] double of(Role role, Replicas n) const {
        return each[role] * static_cast<double>(n.count());
    }
    [[nodiscard]] bool fit(const PerRole<Replicas>& n) const {
        return of(Role::prefill, n.prefill) + of(Role::decode, n.decode) <= limit;
    }
    [[nodiscard]] double total(const Plans& plans, Replicas RolePlan::*count) const {
        return of(Role::prefill, plans.prefill.*count) + of(Role::decode, plans.decode.*count);
    }
    // The most replicas of a role that fit beside `other` replicas of the other role.
    [[nodiscard]] Replicas room(Role role, Replicas other) const {
        return replicas(each[role] > 0.0 ? (limit - of(other_of(role), other)) / each[role]
                                         : std::numeric_limits<double>::infinity());
    }
};

void set(RolePlan& plan, Replicas target, std::optional<Reason> reason) {
    if (plan.frozen || target == plan.target) return;
    plan.target = target;
    plan.limited_by = reason;
}

// The part of the target that is no growth.
Replicas kept(const RolePlan& plan) { return std::min(plan.current, plan.target); }

// Lowers the targets in proportion until they fit, but not below `least`.
void lower(Plans& plans, const Resource& resource, const PerRole<Replicas>& least,
           std::optional<Reason> reason) {
    const double total = resource.total(plans, &RolePlan::target);
    if (total <= resource.limit) return;
    Replicas prefill = plans.prefill.target;
    if (!plans.prefill.frozen)
        prefill =
            std::max(least.prefill, replicas(static_cast<double>(prefill.count()) * resource.limit / total));
    for (const Role role : {Role::decode, Role::prefill}) {
        const Replicas room = resource.room(role, role == Role::decode ? prefill : plans.decode.target);
        set(plans[role], std::min(plans[role].target, std::max(least[role], room)), reason);
    }
}

void lower_growth(Plans& plans, const Resource& resource, std::optional<Reason> reason) {
    lower(plans, resource, {kept(plans.prefill), kept(plans.decode)}, reason);
}

// Replicas that do not start are spare, so that they give way to a role whose replicas do.
Claim claim_of(const RolePlan& plan, Replicas minimum, double each) {
    const auto amount = [&](Replicas count) {
        return each * static_cast<double>(std::min(count, plan.target).count());
    };
    const auto need = [&](std::optional<Replicas> count) {
        return amount(std::min(count.value_or(plan.target),
                               plan.overdue > Replicas{0} ? plan.current - plan.overdue : plan.target));
    };
    return {{amount(plan.frozen ? plan.target : minimum), need(plan.needs.present), need(plan.needs.forecast),
             amount(plan.target)},
            each,
            each * static_cast<double>(plan.current.count())};
}

void divide(Plans& plans, const Resource& resource, const PlannerConfig& config,
            std::optional<Reason> reason) {
    if (resource.total(plans, &RolePlan::target) <= resource.limit) return;
    PerRole<Claim> claims;
    PerRole<double> unyielding;
    for (const Role role : all_roles) {
        const RolePlan& plan = plans[role];
        claims[role] = claim_of(plan, config.minimum(role), resource.each[role]);
        if (plan.overdue > Replicas{0}) unyielding[role] = claims[role].up_to[present_tier];
        if (!plan.may_yield || !plan.needs.present)
            unyielding[role] = resource.of(role, plan.current - plan.overdue);
    }
    const PerRole<double> granted = allocate_to_roles(resource.limit, claims, unyielding);
    for (const Role role : all_roles) {
        if (granted[role] < claims[role].all())
            set(plans[role], replicas(granted[role] / resource.each[role]), reason);
    }
}

double terminating_gpus(const RolePlan& plan) {
    if (plan.terminating_gpus) return static_cast<double>(plan.terminating_gpus->count());
    return static_cast<double>(plan.terminating.count()) *
           static_cast<double>(plan.gpus.value_or(Gpus{1}).count());
}

// A replica takes its part of a budget until it is gone, so the scale-down comes first.
void await_drain(Plans& plans, Resource resource, double draining, Reason reason) {
    resource.limit -= draining;
    for (const Role role : all_roles) {
        RolePlan& plan = plans[role];
        const RolePlan& other = plans[other_of(role)];
        const Replicas room =
            resource.room(role, std::max({other.target, other.current - other.overdue, other.ready}));
        set(plan, std::clamp(room, kept(plan), plan.target), reason);
    }
}

// Raises the targets in proportion until they use `floor` GPUs, but not above `most` or the upper bound.
void raise(Plans& plans, const Resource& gpus, double floor, const PerRole<Replicas>& most, Reason reason) {
    const auto add = [&](Role role, double share) {
        const double missing = floor - gpus.total(plans, &RolePlan::target);
        if (missing <= 0.0 || gpus.each[role] <= 0.0) return;
        RolePlan& plan = plans[role];
        constexpr double rounding = 1e-9;
        const Replicas wanted =
            plan.target + replicas(std::ceil(share * missing / gpus.each[role] - rounding));
        const Replicas room = gpus.room(role, plans[other_of(role)].target);
        set(plan, std::max(plan.target, std::min({wanted, most[role], room})), reason);
    };
    const double total = gpus.total(plans, &RolePlan::target);
    add(Role::prefill, total > 0.0 ? gpus.of(Role::prefill, plans.prefill.target) / total : 0.5);
    add(Role::decode, 1.0);
    add(Role::prefill, 1.0);
}

// Replicas that do not start give way to a role whose replicas do.
void release_overdue(Plans& plans, const Resource& resource, Replicas RolePlan::*wanted, Reason reason) {
    for (const Role role : all_roles) {
        RolePlan& plan = plans[role];
        RolePlan& other = plans[other_of(role)];
        if (plan.frozen || other.frozen || plan.overdue > Replicas{0} || other.overdue == Replicas{0})
            continue;
        const Replicas least = std::min(other.target, std::max(other.minimum, other.current - other.overdue));
        const Replicas grown = std::min(plan.*wanted, resource.room(role, least));
        if (grown <= plan.current) continue;
        set(plan, grown, grown == plan.*wanted ? Reason::scale_up : reason);
        set(other, std::min(other.target, resource.room(other_of(role), grown)), reason);
    }
}

// A proportional split can leave GPUs that are too few for one role and enough for the other.
void use_remainder(Plans& plans, const Resource& gpus) {
    for (const Role role : all_roles) {
        RolePlan& plan = plans[role];
        const Replicas grown = std::min(plan.wish, gpus.room(role, plans[other_of(role)].target));
        if (plan.target == plan.current && grown > plan.current) set(plan, grown, Reason::budget_capped);
    }
}

// A decision that supersedes an open one repeats its order for the other role, which may no longer fit.
void await_open_order(Plans& plans, const Resource& gpus) {
    for (const Role role : all_roles) {
        if (plans[other_of(role)].ordering && gpus.total(plans, &RolePlan::target) > gpus.limit)
            set(plans[role], plans[role].current, Reason::budget_capped);
    }
}

void keep_gpu_floor(Plans& plans, const Resource& gpus, double floor, const PerRole<Replicas>& maximum) {
    const double current = gpus.total(plans, &RolePlan::current);
    const auto too_small = [](const RolePlan& plan) { return !plan.frozen && plan.current < plan.minimum; };
    if (floor == gpus.limit && current <= gpus.limit && !too_small(plans.prefill) &&
        !too_small(plans.decode)) {
        // With a fixed budget, a role gives up a working replica only by its own wish.
        Plans wished = plans;
        for (const Role role : all_roles) {
            if (!wished[role].frozen) wished[role].target = wished[role].wish;
        }
        release_overdue(wished, gpus, &RolePlan::wish, Reason::budget_capped);
        lower_growth(wished, gpus, Reason::gpu_budget_guard_hold);
        plans = wished;
    }
    raise(plans, gpus, floor,
          {std::min(plans.prefill.current, maximum.prefill), std::min(plans.decode.current, maximum.decode)},
          Reason::gpu_budget_guard_hold);
    // Between two bounds, whole replicas may not be able to reach the lower one.
    const double tolerance = std::isfinite(gpus.limit) ? std::max(gpus.each.prefill, gpus.each.decode) : 0.0;
    if (current < floor - tolerance && plans.prefill.counted && plans.decode.counted)
        raise(plans, gpus, floor, maximum, Reason::gpu_budget_reconcile);
    for (const Role role : all_roles) {
        if (current > gpus.limit && plans[role].target < plans[role].current)
            plans[role].limited_by = Reason::gpu_budget_reconcile;
    }
}

void keep_granted(Plans& plans) {
    for (const Role role : all_roles) {
        RolePlan& plan = plans[role];
        set(plan, std::min(plan.target, plan.granted.value_or(plan.target)), Reason::budget_capped);
    }
}

void keep_power_budget(Plans& plans, const PlannerConfig& config, Division division) {
    // During a rolling update, surge pods draw power that the counts do not show.
    if (!plans.prefill.watts || !plans.decode.watts || plans.prefill.rolling || plans.decode.rolling) {
        for (const Role role : all_roles)
            set(plans[role], kept(plans[role]), Reason::power_budget_scale_up_suppressed);
    }
    const Resource watts{{static_cast<double>(plans.prefill.watts.value_or(0)),
                          static_cast<double>(plans.decode.watts.value_or(0))},
                         static_cast<double>(config.total_gpu_power_limit.value_or(0))};
    const double draining = watts.total(plans, &RolePlan::terminating);
    if (division == Division::pending) {
        divide(plans, watts, config, Reason::power_budget_clamped);
        return await_drain(plans, watts, draining, Reason::power_rebalance_staged);
    }
    release_overdue(plans, watts, &RolePlan::target, Reason::power_budget_clamped);
    PerRole<Replicas> least;
    for (const Role role : all_roles) least[role] = std::max(kept(plans[role]), plans[role].minimum);
    lower(plans, watts, least, Reason::power_budget_clamped);
    lower(plans, watts, {plans.prefill.minimum, plans.decode.minimum}, Reason::power_budget_clamped);
    lower_growth(plans, watts, Reason::power_budget_scale_up_suppressed);
    await_drain(plans, watts, draining, Reason::power_rebalance_staged);
}

}  // namespace

void limit_fleet(Plans& plans, const PlannerConfig& config, Division division) {
    for (const Role role : all_roles) {  // a policy may take a pending change back
        if (plans[role].target != plans[role].current) plans[role].frozen = plans[role].ordering = false;
    }
    // The maximum comes first, so that no budget is set aside for replicas above it.
    PerRole<Replicas> maximum;
    PerRole<bool> capped;
    for (const Role role : all_roles) {
        RolePlan& plan = plans[role];
        maximum[role] = plan.scheduled_maximum.value_or(config.maximum(role).value_or(Replicas{INT64_MAX}));
        capped[role] = !plan.frozen && std::max(plan.wish, plan.target) > maximum[role];
        if (!capped[role]) continue;
        plan.wish = std::min(plan.wish, maximum[role]);
        plan.target = std::min(plan.target, maximum[role]);
    }
    keep_granted(plans);
    const Gpus budget = Gpus{config.max_gpu_budget} + plans.prefill.gpu_credit + plans.decode.gpu_credit;
    const Resource gpus{{static_cast<double>(plans.prefill.gpus.value_or(Gpus{1}).count()),
                         static_cast<double>(plans.decode.gpus.value_or(Gpus{1}).count())},
                        config.max_gpu_budget < 0 ? std::numeric_limits<double>::infinity()
                                                  : static_cast<double>(budget.count())};
    const bool sized = plans.prefill.gpus && plans.decode.gpus && !config.follows_dynamo();
    if (sized && division == Division::pending) {
        divide(plans, gpus, config, {});
        // Close to the lower bound, a swap has to be one decision.
        Plans staged = plans;
        await_drain(staged, gpus, terminating_gpus(plans.prefill) + terminating_gpus(plans.decode),
                    Reason::budget_capped);
        if (gpus.total(staged, &RolePlan::target) >= static_cast<double>(config.min_gpu_budget))
            plans = staged;
    } else if (sized) {
        release_overdue(plans, gpus, &RolePlan::wish, Reason::budget_capped);
        // A policy does not count replicas that it cannot hear.
        lower_growth(plans, gpus, Reason::budget_capped);
        use_remainder(plans, gpus);
    }
    if (sized) await_open_order(plans, gpus);
    if (config.min_gpu_budget >= 0)
        keep_gpu_floor(plans, gpus, static_cast<double>(config.min_gpu_budget), maximum);
    keep_granted(plans);  // the steps between may have raised a target
    if (config.enable_power_awareness && config.total_gpu_power_limit)
        keep_power_budget(plans, config, division);
    for (const Role role : all_roles) {
        if (capped[role] && plans[role].target == maximum[role])
            plans[role].limited_by = Reason::maximum_applied;
    }
}

}  // namespace dynaplan::plan
