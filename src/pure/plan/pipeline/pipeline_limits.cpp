// From the limits to the decision: the budgets of the roles and their pools, the safety limits, and the plan
// of the nodes.
#include <numeric>
#include <utility>

#include "plan/pipeline/measure/guess.hpp"
#include "plan/pipeline/pipeline.hpp"

namespace dynaplan::plan::pipeline {

namespace {

MixDemand mix_demand(Replicas wanted, const Facts& c, const PlannerConfig& config) {
    const RoleTick& tick = c.tick;
    MixDemand d;
    d.wanted = wanted;
    d.forecast = d.present = static_cast<double>(d.wanted.count());
    d.least[replica_resource] = static_cast<double>(config.minimum(tick.role).count());
    if (!c.demand.measured) return d;
    d.load = c.demand.load / tick.ranks;
    d.forecast = std::max(c.capacity.engines_for(c.demand.forecast) / tick.ranks,
                          static_cast<double>(c.tuned_minimum().count()));
    const bool urgent = tick.fleet.breach || c.growth.symptom;
    if (!urgent) d.present = std::min(d.present, c.capacity.engines_for(c.demand.load) / tick.ranks);
    d.surges =
        urgent || c.demand.overloaded || static_cast<double>(d.wanted.count()) > 2.0 * std::ceil(d.forecast);
    return d;
}

// Workers without a pool still hold GPUs, unless an inventory has counted them.
double foreign_workers(const Market& market, const TickInput& in, Role role) {
    Replicas count = in.without_pool[role];
    for (const PoolView& pool : market.pools) {
        const PoolFacts& facts = in.pools[pool.index];
        // If some workers name their pool, the rest of its replicas have only not reported yet.
        if (facts.workers == Replicas{0}) count = count - facts.ready;
        count = count - facts.terminating;
    }
    return static_cast<double>(std::max(Replicas{0}, count).count());
}

std::vector<ReplicaGroup> groups_of(const Market& market, const Counts& target, const TickInput& in,
                                    const PlannerConfig& config) {
    std::vector<ReplicaGroup> groups;
    groups.reserve(target.size());
    for (std::size_t i = 0; i < target.size(); ++i) {
        const PoolView& pool = market.pools[i];
        const Offer& offer = market.offers[i];
        const Replicas most{config.pools[pool.index].max_replicas.value_or(INT64_MAX)};
        groups.push_back({in.pools[pool.index].desired, Replicas{pool.ready + pool.disrupted},
                          Replicas{pool.unready_kept}, std::min(most, pool.granted.value_or(most)),
                          !pool.is_short, offer.level * offer.pace, offer.takes, Replicas{target[i]}});
    }
    return groups;
}

constexpr double settled_s = 600.0;       // longer than a trial takes, with giving its replicas back
constexpr double saturated_share = 0.75;  // of the ready engines; twice this has room for one trial

// The load of the requests that are rejected, or that add to a queue in front of the engines.
double unserved_load(const RoleTick& tick, const Observation& recent) {
    const double rps = (recent.rejected + std::max(0.0, recent.queue_growth) * recent.seconds) /
                       std::max(recent.seconds, swing_window_s);
    const double most =
        tick.ready > Replicas{0} ? (flood_factor - 1.0) * tick.ready_engines() : most_replicas;
    return std::min(rps * tick.request_load, most);
}

Replicas sum_of(const std::vector<ReplicaGroup>& groups) {
    return std::accumulate(groups.begin(), groups.end(), Replicas{0},
                           [](Replicas sum, const ReplicaGroup& g) { return sum + g.target; });
}

Counts targets_of(const std::vector<ReplicaGroup>& groups) {
    Counts targets(groups.size());
    std::ranges::transform(groups, targets.begin(), [](const ReplicaGroup& g) { return g.target.count(); });
    return targets;
}

}  // namespace

// A role's only pool is the role, unless it has bounds of its own, or workers run outside it.
bool Pipeline::has_choice(const TickInput& in) const {
    const auto bounded = [](const PoolConfig& pool) { return pool.min_replicas > 0 || pool.max_replicas; };
    return config_.pools.size() > roles_.size() || std::ranges::any_of(config_.pools, bounded) ||
           in.without_pool.prefill + in.without_pool.decode > Replicas{0};
}

PerRole<Allocated> Pipeline::allocate(const Wishes& wishes, const TickInput& in, PerRole<RolePlan>& plans) {
    // A decision names every pool, so it must not be made from the engines that were heard first.
    const bool uncounted = !config_.pools.empty() && std::ranges::any_of(roles_, [&](Role role) {
        return in.restraint[role].ready_unknown && !wishes.facts[role].tick.expected;
    });
    PerRole<Allocated> asked = for_roles([&](Role role) {
        const bool frozen = wishes.held[role].frozen;
        Allocated own;
        own.limited = wishes.limited[role];
        own.needs = needs_of(wishes.facts[role], wishes.recommended[role]);
        own.closed = frozen || uncounted;
        own.may_supersede = wishes.held[role].cancels && !own.closed &&
                            wishes.held[role].result.replicas == wishes.facts[role].tick.desired();
        if (uncounted && !frozen)
            own.limited.result = {wishes.facts[role].tick.desired(), Reason::engines_missing};
        return own;
    });
    return has_choice(in) && !config_.pools.empty()
               ? allocate_to_pools(std::move(asked), wishes.facts, in)
               : allocate_to_roles(std::move(asked), wishes.facts, in, plans);
}

PerRole<Allocated> Pipeline::allocate_to_roles(PerRole<Allocated> roles, const PerRole<Facts>& facts,
                                               const TickInput& in, PerRole<RolePlan>& plans) const {
    for (const Role role : roles_) {
        Allocated& own = roles[role];
        RolePlan& plan = plans[role];
        plan.wish = plan.target = own.limited.without_budget = own.limited.result.replicas;
        plan.needs = own.needs;
        if (own.may_supersede) plan.frozen = false;
        if (config_.pools.empty()) continue;
        if (const auto& gpus = in.pools[facts[role].market.pools.front().index].gpus) plan.gpus = gpus;
        plan.gpus = plan.gpus.value_or(Gpus{1});
        plan.granted = facts[role].market.pools.front().granted;
        plan.frozen = plan.frozen || own.closed;
    }
    limit_fleet(plans, config_, Division::pending);
    for (const Role role : roles_) {
        Allocated& own = roles[role];
        const RoleTick& tick = facts[role].tick;
        const RolePlan& plan = plans[role];
        const Reason reason = plan.limited_by.value_or(Reason::budget_capped);
        own.cut_by_budget = plan.target < own.limited.result.replicas;
        own.limited_otherwise = plan.limited_by.has_value();
        clamp_to(own.limited, plan.target, clamp_of(reason), reason);
        const Amounts takes{static_cast<double>(plan.gpus.value_or(Gpus{1}).count()),
                            static_cast<double>(plan.watts.value_or(0)), 1.0};
        own.groups = {{tick.desired(), tick.ready, tick.restraint.unready_kept,
                       plan.granted.value_or(Replicas{INT64_MAX}), true, 1.0, takes, plan.target}};
    }
    return roles;
}

PerRole<Allocated> Pipeline::allocate_to_pools(PerRole<Allocated> roles, const PerRole<Facts>& facts,
                                               const TickInput& in) {
    const PerRole<PooledRole> pooled = for_roles([&](Role role) {
        const Market& market = facts[role].market;
        const auto gpus = static_cast<double>(capabilities_[role].num_gpu.value_or(Gpus{0}).count());
        const double foreign =
            gpus * foreign_workers(market, in, role) - static_cast<double>(in.gpu_credit[role].count());
        MixDemand demand = mix_demand(roles[role].limited.result.replicas, facts[role], config_);
        demand.cover_time = state(role).capacity.budget().cover_time();
        state(role).mix.follow(demand);
        return PooledRole{&state(role).mix,
                          &market,
                          demand,
                          roles[role].needs,
                          {foreign},
                          roles[role].closed,
                          facts[role].maximum(config_)};
    });
    PerRole<PooledResult> mixed = limit_pools(pooled, config_);
    for (const Role role : roles_) {
        Allocated& own = roles[role];
        const Market& market = facts[role].market;
        PooledResult& result = own.mixed.emplace(std::move(mixed[role]));
        if (own.closed)
            result.proposal.target =
                counts_of(market, [&](const PoolView& pool) { return in.pools[pool.index].desired.count(); });
        own.groups = groups_of(market, result.proposal.target, in, config_);
        if (own.closed) continue;
        // The safety limits keep within a pool's grant by themselves, so one that binds does not turn them
        // off.
        for (std::size_t i = 0; i < market.pools.size(); ++i) {
            const Replicas wanted = result.needs[i].wanted;
            if (result.proposal.reasons[i] == PoolReason::budget &&
                wanted <= market.pools[i].granted.value_or(wanted))
                own.cut_by_budget = true;
        }
        const Replicas granted = state(role).mix.commit(market, pooled[role].demand, result.proposal);
        const Reason reason = result.limited_by.value_or(Reason::budget_capped);
        clamp_to(own.limited, granted, clamp_of(reason), reason);
        if (result.proposal.lacks_stock && granted == facts[role].tick.desired())
            own.limited.result.reason = Reason::pools_unavailable;
    }
    return roles;
}

void Pipeline::explain_pools(const TickStages& stages, const TickInput& in, TickResult& result) const {
    for (const Role role : roles_) {
        const RoleStages own = stages[role];
        write_pools(own, state(role).mix, state(role).meter, in, config_, result);
        result.why.role[role]->stages->without_pool =
            Replicas{std::llround(foreign_workers(own.facts.market, in, role))};
        const auto gpus = [&](Tier tier) {
            return Replicas{std::llround(std::min(own.pooled.gpus.up_to[tier], most_replicas))};
        };
        result.without_budget[role] = gpus(reserve_tier);
        result.needs[role] = {gpus(present_tier), gpus(forecast_tier), Replicas{0},
                              own.allocated.needs.lasting_share};
        result.pool_needs.resize(config_.pools.size());
        for (std::size_t i = 0; i < own.pooled.needs.size(); ++i)
            result.pool_needs[own.facts.market.pools[i].index] = own.pooled.needs[i];
    }
    write_pool_decision(stages, in, config_, result);
}

Limited Pipeline::bound_growth(Limited limited, std::optional<Replicas> scheduled, const Facts& facts) {
    const RoleTick& tick = facts.tick;
    const Demand& demand = facts.demand;
    RoleBeliefs& role = state(tick.role);
    if (demand.measured || demand.traffic.floor || facts.last_need) {
        const Observation recent = growth_.recent();
        // What traffic readings count is a measured load too, and so is the history of an earlier release.
        double load = std::max({demand.load + unserved_load(tick, recent), demand.traffic.counted_load,
                                demand.traffic.predicted_load, demand.last_week,
                                role.bound.most() ? 0.0 : role.demand.highest_load()});
        // Engines at a limit hide their queue. A planner that keeps restarting must not build on that guess.
        if (facts.growth.symptom == Symptom::saturation && growth_.observed_s() >= settled_s)
            load = std::max(load, saturated_share * tick.ready_engines());
        Capacity unlimited = facts.capacity;
        unlimited.usable_share = 1.0;
        const double need =
            std::max(unlimited.engines_for(load) / tick.ranks,
                     static_cast<double>(
                         std::max(demand.traffic.floor, facts.last_need).value_or(Replicas{0}).count()));
        if (!growth_.warmed_up()) role.bound = {};
        // Replicas for a backlog prove nothing about the load.
        const bool for_batch = std::max(facts.deadline.replicas, facts.deadline.prepaid) > Replicas{0};
        const Replicas ready =
            for_batch ? std::min(tick.ready, facts.needed.value_or(tick.ready)) : tick.ready;
        role.bound.observe(tick.now, need, ready, recent.tokens_per_s[tick.role],
                           tick.fleet.backlogged > 0 || tick.unserved);
    }
    const std::optional<Replicas> bound = role.bound.most();
    if (!bound) return limited;
    const Replicas exempt =
        std::max({config_.minimum(tick.role), tick.restraint.minimum_at_least.value_or(Replicas{0}),
                  tick.restraint.growth_at_least.value_or(Replicas{0}), tick.restraint.min_replicas,
                  tick.restraint.min_available, tick.ready, tick.desired()});
    const Replicas most = std::max(exempt, std::max(*bound, scheduled.value_or(*bound)) + tick.unavailable);
    if (limited.result.replicas <= most) return limited;
    limited.safety = {SafetyLimit::growth, limited.result.replicas};
    limited.result = {most, Reason::safety_limit};
    return limited;
}

PerRole<Safe> Pipeline::keep_serving(const PerRole<Facts>& facts, const PerRole<Allocated>& allocated,
                                     const TickInput& in) const {
    Amounts room = budget_of(config_);
    for (const Role role : roles_) {
        room[gpu_resource] += static_cast<double>(in.gpu_credit[role].count());
        for (const ReplicaGroup& g : allocated[role].groups) {
            for (const Resource r : {gpu_resource, watt_resource})
                room[r] -= g.takes[r] * static_cast<double>(g.target.count());
        }
    }
    return for_roles([&](Role role) {
        const Allocated& own = allocated[role];
        if (own.closed || own.cut_by_budget || (own.mixed && config_.advisory))
            return Safe{targets_of(own.groups), {}};
        std::vector<ReplicaGroup> groups = own.groups;
        const Replicas proposed = sum_of(groups);
        room[replica_resource] = static_cast<double>(
            (facts[role].maximum(config_).value_or(Replicas{INT64_MAX}) - proposed).count());
        const RoleTick& tick = facts[role].tick;
        const Demand& demand = facts[role].demand;
        const bool arrivals = (requested(in) || demand.traffic.arrivals) && !demand.traffic.idle &&
                              !tick.restraint.ready_unknown;
        const double load = demand.traffic.idle ? 0.0 : demand.most() / tick.ranks;
        const auto limit = pipeline::keep_serving(groups, load, arrivals, room);
        return Safe{targets_of(groups), limit ? std::optional{SafetyResult{*limit, proposed}} : std::nullopt};
    });
}

// Spare replicas get only what is left of a budget once both roles have all that they wish for.
PerRole<OnNodes> Pipeline::follow_nodes(const PerRole<Facts>& facts, const PerRole<Allocated>& allocated,
                                        const PerRole<Safe>& safe, const PerRole<Replicas>& needed,
                                        const TickInput& in) {
    if (allocated[roles_.front()].mixed) return {};
    Amounts left = budget_of(config_);
    const auto use = [&](Role role, Replicas count) {
        for (const Resource r : {gpu_resource, watt_resource})
            left[r] -= allocated[role].groups.front().takes[r] * static_cast<double>(count.count());
    };
    for (const Role role : roles_) {
        left[gpu_resource] += static_cast<double>(in.gpu_credit[role].count());
        use(role, std::max(allocated[role].limited.without_budget, Replicas{safe[role].targets.front()}));
    }
    return for_roles([&](Role role) {
        const ReplicaGroup& group = allocated[role].groups.front();
        const Replicas decided{safe[role].targets.front()};
        double more = most_replicas;
        for (const Resource r : {gpu_resource, watt_resource}) {
            if (group.takes[r] > 0.0) more = std::min(more, std::max(0.0, left[r]) / group.takes[r]);
        }
        const Replicas most = std::min({decided + Replicas{static_cast<std::int64_t>(more)}, group.most,
                                        facts[role].maximum(config_).value_or(Replicas{INT64_MAX})});
        const Facts& own = facts[role];
        const NodeChoice choice{.desired = own.tick.desired(),
                                .decided = decided,
                                .needed = safe[role].change ? decided : needed[role],
                                .most = most,
                                .is_held = own.tick.restraint.shrink_blocked || own.demand.unheard_since,
                                .misses = own.breach || own.demand.overloaded || own.growth.symptom,
                                .at_once = safe[role].change ? decided : Replicas{1},
                                .role = role};
        const OnNodes out = state(role).spare.run(choice, in.nodes[role], in.now);
        if (out.changed && out.changed->replicas > decided) use(role, out.changed->replicas - decided);
        return out;
    });
}

}  // namespace dynaplan::plan::pipeline
