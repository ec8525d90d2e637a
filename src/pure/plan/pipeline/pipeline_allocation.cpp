// Runs the stages mix and limit for a deployment with pools, and writes their decision.
#include "plan/pipeline/pipeline.hpp"

namespace dynaplan::plan::pipeline {

namespace {

MixDemand mix_demand(const RoleStages& c, const PlannerConfig& config) {
    const RoleTick& tick = c.tick;
    MixDemand d;
    d.wanted = c.limited.result.replicas;
    d.forecast = d.present = static_cast<double>(d.wanted.count());
    d.least[replica_resource] = static_cast<double>(config.minimum(tick.role).count());
    if (!c.demand.measured) return d;
    d.load = c.demand.load / tick.ranks;
    d.forecast = c.capacity.engines_for(c.demand.forecast) / tick.ranks;
    const bool urgent = tick.fleet.breach || c.growth.symptom;
    if (!urgent) d.present = std::min(d.present, c.capacity.engines_for(c.demand.load) / tick.ranks);
    d.surges =
        urgent || tick.overloaded || static_cast<double>(d.wanted.count()) > 2.0 * std::ceil(d.forecast);
    return d;
}

// Workers without a pool still hold GPUs, unless an inventory has counted them.
double foreign_workers(const Market& market, const TickInput& in, Role role) {
    Replicas count = in.without_pool[role];
    for (const PoolView& pool : market.pools) {
        const PoolFacts& facts = in.pools[pool.index];
        count = count - std::max(Replicas{0}, facts.ready - facts.workers) - facts.terminating;
    }
    return static_cast<double>(std::max(Replicas{0}, count).count());
}

std::vector<Workload> workloads_of(const Market& market, const Counts& target, const TickInput& in,
                                   const PlannerConfig& config) {
    std::vector<Workload> workloads;
    workloads.reserve(target.size());
    for (std::size_t i = 0; i < target.size(); ++i) {
        const PoolView& pool = market.pools[i];
        const Offer& offer = market.offers[i];
        workloads.push_back({in.pools[pool.index].desired, Replicas{pool.ready + pool.disrupted},
                             Replicas{pool.unready_kept},
                             Replicas{config.pools[pool.index].max_replicas.value_or(INT64_MAX)},
                             !pool.is_short, offer.level * offer.pace, offer.takes, Replicas{target[i]}});
    }
    return workloads;
}

}  // namespace

// A role's only pool is the role, unless it has bounds of its own, or workers run outside it.
bool Pipeline::has_choice(const TickInput& in) const {
    const auto bounded = [](const PoolConfig& pool) { return pool.min_replicas > 0 || pool.max_replicas; };
    return config_.pools.size() > roles_.size() || std::ranges::any_of(config_.pools, bounded) ||
           in.without_pool.prefill + in.without_pool.decode > Replicas{0};
}

// A decision names every pool, so it must not be made from the engines that were heard first.
void Pipeline::close_markets(PerRole<RoleStages>& stages, const TickInput& in) const {
    const bool uncounted = std::ranges::any_of(
        roles_, [&](Role role) { return in.restraint[role].ready_unknown && !stages[role].tick.expected; });
    for (const Role role : roles_) {
        RoleStages& own = stages[role];
        own.market.closed = own.held.frozen || uncounted;
        if (uncounted && !own.held.frozen) own.limited.result = {own.tick.desired(), Reason::engines_missing};
    }
}

// The counts are those of a deployment without pools.
PerRole<PooledResult> Pipeline::name_only_pools(PerRole<RoleStages>& stages, PerRole<RolePlan>& plans,
                                                const TickInput& in) {
    for (const Role role : roles_) {
        const Market& market = stages[role].market;
        if (const auto& gpus = in.pools[market.pools.front().index].gpus) plans[role].gpus = gpus;
        plans[role].frozen = plans[role].frozen || market.closed;
    }
    limit_roles(stages, plans, in);
    PerRole<PooledResult> named;
    for (const Role role : roles_) {
        RoleStages& own = stages[role];
        const RolePlan& plan = plans[role];
        const auto gpus = [&](std::optional<Replicas> count) {
            return static_cast<double>(std::min(count.value_or(plan.wish), plan.wish).count()) *
                   own.market.offers.front().takes[gpu_resource];
        };
        named[role].gpus.up_to = {0.0, gpus(own.needs.present), gpus(own.needs.forecast), gpus(plan.wish)};
        MixProposal& proposal = named[role].proposal;
        const std::int64_t count = plan.target.count();
        const PoolView& pool = own.market.pools.front();
        proposal = {{count},
                    {count},
                    {PoolReason::cheapest},
                    static_cast<double>(count),
                    pool.is_short && count > pool.ready + pool.disrupted};
        if (count == 0) proposal.reasons = {PoolReason::not_needed};
        if (plan.target < plan.wish) proposal.reasons = {PoolReason::budget};
        if (proposal.lacks_stock) proposal.reasons = {PoolReason::unavailable};
        if (proposal.lacks_stock && plan.wish == own.tick.desired() && plan.target == plan.wish &&
            !plan.limited_by)
            own.limited.result.reason = Reason::pools_unavailable;
        state(role).mix.commit(own.market, {plan.target}, proposal);
    }
    return named;
}

PerRole<PooledResult> Pipeline::mix(PerRole<RoleStages>& stages, const TickInput& in) {
    PerRole<PooledRole> roles;
    for (const Role role : roles_) {
        RoleStages& c = stages[role];
        const auto gpus = static_cast<double>(capabilities_[role].num_gpu.value_or(Gpus{0}).count());
        roles[role] = {
            &state(role).mix,
            &c.market,
            mix_demand(c, config_),
            c.needs,
            {gpus * foreign_workers(c.market, in, role) - static_cast<double>(in.gpu_credit[role].count())}};
        roles[role].demand.cover_time = state(role).capacity.budget().cover_time();
        state(role).mix.follow(roles[role].demand);
    }
    PerRole<PooledResult> mixed = limit_pools(roles, config_);
    PerRole<std::vector<Workload>> workloads;
    for (const Role role : roles_) {
        RoleStages& c = stages[role];
        PooledResult& result = mixed[role];
        if (c.market.closed) {
            for (std::size_t i = 0; i < c.market.pools.size(); ++i)
                result.proposal.target[i] = in.pools[c.market.pools[i].index].desired.count();
        }
        workloads[role] = workloads_of(c.market, result.proposal.target, in, config_);
        if (c.market.closed) continue;
        c.cut_by_budget = std::ranges::count(result.proposal.reasons, PoolReason::budget) > 0;
        const Replicas granted = state(role).mix.commit(c.market, roles[role].demand, result.proposal);
        const Reason reason = result.limited_by.value_or(Reason::budget_capped);
        clamp_to(c.limited, granted, clamp_of(reason), reason);
        if (result.proposal.lacks_stock && granted == c.tick.desired())
            c.limited.result.reason = Reason::pools_unavailable;
    }
    if (!config_.advisory) keep_serving(stages, workloads, in);
    for (const Role role : roles_) {
        std::ranges::transform(workloads[role], mixed[role].proposal.target.begin(),
                               [](const Workload& w) { return w.target.count(); });
    }
    return mixed;
}

void Pipeline::finish_pools(const PerRole<RoleStages>& stages, const PerRole<PooledResult>& mixed,
                            const TickInput& in, TickResult& result) {
    for (const Role role : roles_) {
        RoleState& s = state(role);
        write_pools(stages[role], mixed[role].proposal, s.mix, s.meter, in, config_, result);
        result.why.role[role]->stages->without_pool =
            Replicas{std::llround(foreign_workers(stages[role].market, in, role))};
        const auto gpus = [&](Tier tier) {
            return Replicas{std::llround(std::min(mixed[role].gpus.up_to[tier], most_replicas))};
        };
        result.without_budget[role] = gpus(spare_tier);
        result.needs[role] = {gpus(present_tier), gpus(forecast_tier)};
    }
    write_pool_decision(stages, in, config_, result);
    for (const Role role : roles_) {
        RoleState& s = state(role);
        const Market& market = stages[role].market;
        const PoolIndex next =
            MixStage::next_reference(market, mixed[role].proposal.plan, s.meter.pools().reference());
        if (!next || market.closed || market.advises) continue;
        const double capacity = market.offers[*next].level * market.offers[*next].pace;
        s.mix.change_unit(capacity);
        s.demand.scale(s.meter.set_reference(market.pools[*next].index));
        if (capacity == 1.0) continue;
        // These remember counts in the old unit.
        s.stabilize = {};
        s.bound = {};
        growth_.drop_trial();
    }
}

}  // namespace dynaplan::plan::pipeline
