// Rewrites a tick's answer in real replicas, and adds what each pool costs and carries.
#include "plan/pipeline/explain/outcome.hpp"

namespace dynaplan::plan::pipeline {

namespace {

constexpr double millions_per_token_hour =
    3600.0 / 1e6;  // millions of tokens in an hour, at 1 token per second

}  // namespace

void write_pools(const RoleStages& c, const MixStage& mix, const Meter& meter, const TickInput& in,
                 const PlannerConfig& config, TickResult& out) {
    const Role role = c.facts.tick.role;
    const MixProposal& proposal = c.pooled.proposal;
    RoleWhy& why = *out.why.role[role];
    Stages& stages = *why.stages;
    const double tokens =
        stages.demand.isl.value_or(0.0) + (role == Role::prefill ? 0.0 : stages.demand.osl.value_or(0.0));
    why.ready = stages.limit.replicas = Replicas{0};
    if (const PoolIndex reference = meter.pools().reference())
        stages.reference_pool = config.pools[*reference].name;
    stages.pools.reserve(c.facts.market.pools.size());
    std::optional<TimePoint> short_since;
    for (std::size_t i = 0; i < c.facts.market.pools.size(); ++i) {
        const PoolView& pool = c.facts.market.pools[i];
        const PoolFacts& facts = in.pools[pool.index];
        const PoolSpeed& speed = meter.pools().all()[pool.index];
        PoolResult& r = stages.pools.emplace_back();
        r.name = config.pools[pool.index].name;
        r.replicas = Replicas{proposal.target[i]};
        r.ready = Replicas{pool.ready + pool.disrupted};
        r.unavailable = facts.lost + facts.overdue + Replicas{pool.stuck - pool.disrupted};
        r.reason = proposal.reasons[i];
        r.price = config.pools[pool.index].price;
        if (speed.request_load > 0.0 && !pool.too_slow)
            r.replica_rps =
                std::max(1.0, speed.ranks) * c.facts.demand.traffic.request_scale / speed.request_load;
        if (r.price && r.replica_rps && tokens > 0.0)
            r.price_per_million_tokens = *r.price / (*r.replica_rps * tokens * millions_per_token_hour);
        r.startup = facts.startup;
        r.losses_per_day = mix.record(pool).losses_per_day();
        if (r.reason == PoolReason::unavailable) r.unavailable_since = mix.record(pool).short_since;
        short_since = std::max(short_since, r.unavailable_since);
        why.ready = why.ready + r.ready;
        stages.limit.replicas = stages.limit.replicas + r.replicas;
    }
    out.asked[role] = stages.limit.replicas;
    if (proposal.lacks_stock && short_since)
        out.holds.push_back({role, Reason::pools_unavailable, *short_since, std::nullopt});
}

void write_pool_decision(const TickStages& stages, const TickInput& in, const PlannerConfig& config,
                         TickResult& out) {
    const bool resized = std::exchange(out.scale_to, std::nullopt).has_value();
    ScalingTarget sums;
    bool changed = false;
    bool falls_back = false;
    for (const Role role : roles_in(config.mode)) {
        const Stages& own = *out.why.role[role]->stages;
        sums[role] = own.limit.replicas;
        for (std::size_t i = 0; i < own.pools.size(); ++i) {
            const Replicas desired = in.pools[stages.facts[role].market.pools[i].index].desired;
            changed = changed || own.pools[i].replicas != desired;
            falls_back = falls_back ||
                         (own.pools[i].reason == PoolReason::fallback && own.pools[i].replicas > desired);
        }
        out.cancels = out.cancels || stages.facts[role].market.supersedes;
    }
    if (!changed) return;
    out.scale_to = sums;
    out.pools.resize(config.pools.size());
    for (const Role role : roles_in(config.mode)) {
        const std::vector<PoolResult>& own = out.why.role[role]->stages->pools;
        for (std::size_t i = 0; i < own.size(); ++i)
            out.pools[stages.facts[role].market.pools[i].index] = {own[i].name, own[i].replicas};
    }
    if (out.reason == Reason::safety_limit) return;
    if (resized && (!falls_back || out.reason == Reason::scale_from_zero)) return;
    out.reason = falls_back ? Reason::pool_fallback : Reason::pool_change;
    out.diagnostics.load_decision_reason = out.reason;
}

}  // namespace dynaplan::plan::pipeline
