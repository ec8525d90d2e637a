// Describes the fleet to the allocator, and writes its answer into the result, the explanation and the guard.
#include <algorithm>
#include <utility>

#include "plan/planner.hpp"

namespace dynaplan::plan {

namespace {

void explain(Role role, const RolePlan& plan, Reason reason, TickResult& result) {
    if (auto& own = result.diagnostics.load_decision_reason_of[role]) own = reason;
    std::optional<RoleWhy>& why = result.why.role[role];
    if (!why) return;
    why->load_reason = reason;
    why->held = plan.target == plan.current ? std::optional{reason} : std::nullopt;
    if (why->clamps.empty() || why->clamps.back() != clamp_of(reason))
        why->clamps.push_back(clamp_of(reason));
    if (why->stages) why->stages->limit = {plan.target, reason};
}

bool is_refused(const RolePlan& plan) { return plan.target == plan.current && plan.wish > plan.current; }

// The next step waits for the replicas of the last one.
bool awaits_last_step(Role role, const RolePlan& plan, const TickResult& result) {
    const std::optional<RoleWhy>& why = result.why.role[role];
    return why && why->held == Reason::step_capped && result.asked[role] > plan.current;
}

}  // namespace

void Planner::take(const ReplicaLimits& e) {
    const auto rises = [](std::optional<Replicas> before, std::optional<Replicas> after) {
        return before && (!after || *after > *before);
    };
    const bool more =
        std::ranges::any_of(all_roles, [&](Role role) { return rises(limits_.role[role], e.role[role]); }) ||
        std::ranges::any_of(limits_.pools, [&](const PoolCount& pool) {
            return rises(pool.replicas, count_of(e.pools, pool.name));
        });
    limits_ = e;
    if (!more || config().policy.trigger != Trigger::event) return;
    agenda_.pull_load(now_);
    announce_wake(now_);
}

// A tick follows at once if it would change a count.
void Planner::take(const NodesPlanned& e) {
    const NodesPlanned before = std::exchange(nodes_, e);
    const auto matters = [&](Role role) {
        const NodeAsk ask = node_asks_[role].value_or(NodeAsk{});
        const auto ordered = [&ask](const NodeTerms& terms) {
            return std::min(ask.wanted, terms.room.value_or(ask.wanted));
        };
        return (ask.spare > Replicas{0} && e.role[role].kept < before.role[role].kept) ||
               ordered(e.role[role]) > ordered(before.role[role]);
    };
    if (config().policy.trigger != Trigger::event || std::ranges::none_of(all_roles, matters)) return;
    agenda_.pull_load(now_);
    announce_wake(now_);
}

// Configured minimums outrank a schedule, and so does the count of a pause, which is one.
std::optional<ScheduleResult> Planner::scheduled_maximum(Role role) const {
    const TimePoint now = now_ + schedule_.clock_offset;
    std::optional<ScheduleResult> lowest;
    for (const ScheduleRange& range : schedule_.ranges) {
        if (!pipeline_ || range.begin > now) break;
        const std::optional<Replicas>& most = range.maximum[role];
        if (most && range.end > now && (!lowest || *most < lowest->replicas))
            lowest = ScheduleResult{range.name, *most, Seconds{0.0}, range.end - now};
    }
    if (!lowest) return lowest;
    Replicas of_pools{0};
    for (const PoolConfig& pool : config().pools) {
        if (pool.role == role) of_pools = of_pools + Replicas{pool.min_replicas};
    }
    lowest->replicas = std::max({lowest->replicas, config().minimum(role), of_pools});
    return lowest->replicas < config().maximum(role).value_or(Replicas{INT64_MAX}) ? lowest : std::nullopt;
}

std::optional<Replicas> Planner::maximum(Role role) const {
    const std::optional<ScheduleResult> range = scheduled_maximum(role);
    return range ? range->replicas : config().maximum(role);
}

RolePlan Planner::plan_of(Role role, const Restraint& restraint) const {
    const RoleFleet& replicas = fleet(role);
    RolePlan plan;
    plan.current = guard_.expected(role).value_or(replicas.ready());
    plan.ready = replicas.ready();
    plan.terminating = replicas.inventory().terminating;
    plan.overdue = restraint.overdue + std::min(restraint.lost, replicas.long_lost(now_));
    plan.minimum = std::max(config().minimum(role), std::min(plan.current, Replicas{1}));
    plan.counted = guard_.counted(role, now_);
    plan.frozen = restraint.frozen;
    plan.may_yield = !restraint.shrink_blocked;
    plan.ordering = restraint.closed == Reason::decision_pending && plan.current > plan.ready;
    plan.rolling = replicas.inventory().rolling;
    plan.gpus = policy_->capabilities()[role].num_gpu;
    plan.watts = replicas.watts();
    plan.terminating_gpus = replicas.inventory().workload.terminating_gpus;
    plan.scheduled_maximum = restraint.scheduled_maximum;
    plan.granted = limits_.role[role];
    return plan;
}

void Planner::record_limits(const PerRole<RolePlan>& plans, TickResult& result) {
    ScalingTarget target = result.scale_to.value_or(ScalingTarget{});
    bool limited = false;
    for (const Role role : all_roles) {
        const RolePlan& plan = plans[role];
        const bool stays = plan.target == plan.current;
        std::optional<Reason> hold = stays ? plan.limited_by : std::nullopt;
        if (is_refused(plan) && !hold && !config().follows_dynamo()) hold = Reason::budget_capped;
        if (pipeline_ && !hold && awaits_last_step(role, plan, result)) hold = Reason::step_capped;
        guard_.limited(role, hold, now_);
        if (const auto most = maximum(role);
            most && result.without_budget[role] > most && config().pools.empty())
            result.without_budget[role] = most;
        if (auto& why = result.why.role[role]) why->maximum = maximum(role);
        if (!plan.limited_by) continue;
        limited = true;
        target[role] = stays && config().policy.equal_decision == EqualDecision::suppress
                           ? std::nullopt
                           : std::optional{plan.target};
        explain(role, plan, *plan.limited_by, result);
    }
    if (!limited) return;

    // The role that grows speaks for the deployment, else the one that shrinks, else the one that is held.
    const auto rank = [](const RolePlan& p) {
        return std::tuple{p.target > p.current, p.target < p.current, p.limited_by.has_value()};
    };
    const RolePlan& first = rank(plans.prefill) >= rank(plans.decode) ? plans.prefill : plans.decode;
    result.reason =
        first.limited_by.value_or(first.target > first.current ? Reason::scale_up : Reason::scale_down);
    result.diagnostics.load_decision_reason = result.reason;
    // With pools, the policy has named the count of each.
    if (config().pools.empty())
        result.scale_to = first.target == first.current ? std::nullopt : std::optional{target};
}

// Without an inventory, replicas that someone has removed look late or lost. If they keep a role at a limit,
// they are written off before their deadline, so that they can be ordered again.
void Planner::write_off_at_limits(const PerRole<RolePlan>& plans, TickResult& result) {
    const bool orders = result.scale_to.has_value();
    for (const Role role : all_roles) {
        const RolePlan& plan = plans[role];
        // Those of one role also hold the GPUs that the other lacks.
        const bool is_full =
            is_refused(plan) ||
            (pipeline_ && is_refused(role == Role::prefill ? plans.decode : plans.prefill)) ||
            (plan.target == plan.current && plan.limited_by == Reason::maximum_applied);
        const bool awaits_step = pipeline_ && !orders && !is_full && !fleet(role).inventory().expected &&
                                 awaits_last_step(role, plan, result) &&
                                 fleet(role).overdue(now_) + fleet(role).lost() > Replicas{0};
        if (!plan.counted || (!is_full && !awaits_step)) continue;
        guard_.fleet(role).write_off_unavailable(now_);
        if (!awaits_step || guard_.expected(role) == plan.current) continue;
        // The next step would start from the ready replicas, and take back those that are only late.
        result.scale_to = result.scale_to.value_or(ScalingTarget{});
        (*result.scale_to)[role] = plan.current;
        result.reason = Reason::step_capped;
        result.why.role[role]->held.reset();
    }
}

}  // namespace dynaplan::plan
