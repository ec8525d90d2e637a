#include "plan/pipeline/pools/pool_limits.hpp"

#include <algorithm>
#include <cmath>
#include <functional>
#include <utility>

namespace dynaplan::plan::pipeline {

namespace {

constexpr std::array budgeted{gpu_resource, watt_resource};

template <class Count>
Amounts amounts_with(const Market& market, const Count& count) {
    return amounts_of(market.offers, counts_of(market, count));
}

// What a role's replicas use with these targets, until those above them have stopped.
Amounts in_use(const Market& market, Counts target) {
    for (std::size_t i = 0; i < target.size(); ++i) {
        const PoolView& pool = market.pools[i];
        target[i] = std::max(target[i], pool.stuck + pool.holding());
    }
    return amounts_of(market.offers, target);
}

bool fits(const Amounts& used, const Amounts& room) {
    return std::ranges::equal(used, room, std::less_equal{});
}

// What a capacity takes in the leanest pools, or in the replicas that serve it now. A cheaper mix that takes
// more is a move. Pools without stock count only if the others do not suffice.
double amount_for(const Market& market, double capacity, Resource r) {
    std::vector<Offer> offers = market.offers;
    for (Offer& offer : offers) offer.price = offer.kept_price = offer.takes[r];
    const auto leanest = [&] {
        return cheapest_mixture(offers, {capacity, capacity}, {HUGE_VAL, HUGE_VAL, HUGE_VAL});
    };
    Mixture lean = leanest();
    for (std::size_t i = 0; i < offers.size(); ++i)
        if (!market.pools[i].too_slow) offers[i].most = market.pools[i].most;
    if (lean.missing > 0.0) lean = leanest();
    const Counts serving = counts_of(market, std::mem_fn(&PoolView::serving));
    const double share = std::min(1.0, ratio(capacity, capacity_of(offers, serving)));
    return std::max(amounts_of(offers, lean.counts)[r],
                    std::ceil(share * amounts_of(offers, serving)[r] - replica_rounding)) +
           amounts_with(market, std::mem_fn(&PoolView::stuck))[r];
}

Claim claim_of(const PooledRole& role, const Counts& target, Resource r) {
    const Market& market = *role.market;
    Claim claim;
    claim.held = amounts_with(market, [](const PoolView& pool) { return pool.desired + pool.stuck; })[r];
    const double all = role.closed ? claim.held : amounts_of(market.offers, target)[r];
    claim.up_to.fill(all);
    if (role.closed || all <= 0.0) return claim;
    double least = 0.0;
    claim.replica = all;
    for (std::size_t i = 0; i < target.size(); ++i) {
        const Offer& offer = market.offers[i];
        if (market.pools[i].most > 0 && offer.takes[r] > 0.0)
            claim.replica = std::min(claim.replica, offer.takes[r]);
        least += offer.takes[r] * static_cast<double>(offer.least);
    }
    const auto need = [&](std::optional<Replicas> count) {
        const auto capacity =
            static_cast<double>(std::min(count.value_or(role.demand.wanted), role.demand.wanted).count());
        return std::min(all, amount_for(market, capacity, r));
    };
    claim.up_to = {std::min(all, std::max(least, claim.replica * role.demand.least[replica_resource])),
                   need(role.needs.present), need(role.needs.forecast), all};
    return claim;
}

// Unlike a budget, a maximum bounds only the order, and does not wait for replicas to stop.
MixRoom room_of(const PooledRole& role) {
    const std::optional<Replicas>& most = role.maximum;
    return {{HUGE_VAL, HUGE_VAL, most ? static_cast<double>(most->count()) : HUGE_VAL},
            {HUGE_VAL, HUGE_VAL, HUGE_VAL}};
}

Reason limit_reason(const Market& market, const MixProposal& unlimited, const MixProposal& limited,
                    const MixRoom& room) {
    if (limited.capacity >= unlimited.capacity) return Reason::maximum_applied;
    const bool by_power =
        amounts_of(market.offers, unlimited.plan)[watt_resource] > room.limit[watt_resource];
    return by_power ? Reason::power_budget_clamped : Reason::budget_capped;
}

bool exceeds_grant(const PoolView& pool, std::int64_t count) {
    return pool.granted && count > pool.granted->count();
}

void limit_to_grant(Market& market, std::size_t i) {
    PoolView& pool = market.pools[i];
    Offer& offer = market.offers[i];
    if (!pool.granted) return;
    pool.most = std::clamp<std::int64_t>(pool.granted->count() - pool.stuck, 0, pool.most);
    if (exceeds_grant(pool, pool.min_available)) pool.most = 0;
    pool.minimum = std::min(pool.minimum, pool.granted->count());
    offer.most = std::min(offer.most, pool.most);
    offer.least = std::min(offer.least, offer.most);
}

// Empty if no pool has a grant.
std::optional<Market> within_grants(const Market& market) {
    if (std::ranges::none_of(market.pools, [](const PoolView& pool) { return pool.granted.has_value(); }))
        return std::nullopt;
    Market limited = market;
    for (std::size_t i = 0; i < market.pools.size(); ++i) limit_to_grant(limited, i);
    return limited;
}

// The role asks for its best mixture. Where a grant refuses that, it also asks for the next best.
Counts wishes_of(const PooledRole& role, Market market) {
    Counts wishes(market.pools.size());
    for (bool refused = true; std::exchange(refused, false);) {
        const Counts target = role.mix->propose(market, role.demand, room_of(role)).target;
        for (std::size_t i = 0; i < target.size(); ++i) {
            if (exceeds_grant(market.pools[i], wishes[i])) continue;
            wishes[i] = target[i];
            if (!exceeds_grant(market.pools[i], wishes[i])) continue;
            limit_to_grant(market, i);
            refused = true;
        }
    }
    return wishes;
}

// While the granted replicas suffice, a wish for others is a move, which ranks as reserve.
void add_needs(const PooledRole& role, const Counts& wishes, PooledResult& result) {
    const auto part = [&](std::optional<Replicas> need, std::int64_t count) {
        const double share = ratio(static_cast<double>(need.value_or(role.demand.wanted).count()),
                                   static_cast<double>(role.demand.wanted.count()), 1.0);
        return Replicas{
            std::llround(std::ceil(std::min(1.0, share) * static_cast<double>(count) - replica_rounding))};
    };
    for (std::size_t i = 0; i < wishes.size(); ++i) {
        const PoolView& pool = role.market->pools[i];
        std::int64_t& target = result.proposal.target[i];
        target = std::min(target, pool.granted.value_or(Replicas{target}).count());
        const std::int64_t wanted = role.closed ? pool.desired + pool.stuck : std::max(target, wishes[i]);
        const std::int64_t needed = result.limited_by || role.closed ? wanted : target;
        result.needs.push_back(
            {Replicas{wanted}, part(role.needs.present, needed), part(role.needs.forecast, needed)});
        PoolReason& reason = result.proposal.reasons[i];
        if (exceeds_grant(pool, wanted)) {
            reason = PoolReason::budget;
            if (result.limited_by) result.limited_by = Reason::budget_capped;
        } else if (reason == PoolReason::maximum && pool.granted == Replicas{target}) {
            reason = target > 0 ? PoolReason::cheapest : PoolReason::not_needed;
        }
    }
}

}  // namespace

Amounts budget_of(const PlannerConfig& config) {
    Amounts budget{HUGE_VAL, HUGE_VAL, HUGE_VAL};
    if (config.max_gpu_budget >= 0) budget[gpu_resource] = static_cast<double>(config.max_gpu_budget);
    if (config.enable_power_awareness && config.total_gpu_power_limit)
        budget[watt_resource] = static_cast<double>(*config.total_gpu_power_limit);
    return budget;
}

PerRole<PooledResult> limit_pools(PerRole<PooledRole> in, const PlannerConfig& config) {
    const std::span<const Role> roles = roles_in(config.mode);
    Amounts budget = budget_of(config);
    Amounts terminating{};
    PerRole<PooledResult> out;
    PerRole<Amounts> used;
    PerRole<std::optional<Market>> limited;
    PerRole<Counts> wishes;
    auto least_gpus = static_cast<double>(config.min_gpu_budget);
    for (const Role role : roles) {
        PooledRole& own = in[role];
        limited[role] = within_grants(*own.market);
        if (const auto& within = limited[role])
            wishes[role] = wishes_of(own, *std::exchange(own.market, &*within));
        const Market& market = *own.market;
        // The last role makes up the lower GPU bound.
        if (role == roles.back()) own.demand.least[gpu_resource] = least_gpus;
        out[role].proposal = own.mix->propose(market, own.demand, room_of(own));
        used[role] =
            in_use(market, counts_of(market, [](const PoolView& pool) { return pool.desired + pool.stuck; }));
        least_gpus -=
            (own.closed ? used[role] : amounts_of(market.offers, out[role].proposal.plan))[gpu_resource];
        for (const Resource r : budgeted) {
            budget[r] -= own.foreign[r];
            terminating[r] += amounts_with(market, std::mem_fn(&PoolView::terminating))[r];
        }
    }
    PerRole<Amounts> granted;
    for (const Resource r : budgeted) {
        if (r == watt_resource && !std::isfinite(budget[r])) continue;
        PerRole<Claim> claims;
        PerRole<double> unyielding;
        for (const Role role : roles) {
            claims[role] = claim_of(in[role], out[role].proposal.target, r);
            if (in[role].market->keeps_all || !in[role].needs.present) unyielding[role] = claims[role].held;
            if (r == gpu_resource) out[role].gpus = claims[role];
        }
        const PerRole<double> amounts = allocate_to_roles(budget[r], claims, unyielding);
        for (const Role role : roles) granted[role][r] = amounts[role];
    }
    for (const Role role : roles) {
        const PooledRole& own = in[role];
        const Market& market = *own.market;
        const Role other = role == Role::prefill ? Role::decode : Role::prefill;
        MixRoom room = room_of(own);
        for (const Resource r : budgeted) {
            room.limit[r] = std::max(granted[role][r], budget[r] - granted[other][r]);
            room.free[r] = budget[r] - terminating[r] - used[other][r];
        }
        PooledResult& result = out[role];
        const MixProposal unlimited = result.proposal;
        if (!fits(amounts_of(market.offers, unlimited.target), room.limit) ||
            !fits(in_use(market, unlimited.target), room.free))
            result.proposal = own.mix->propose(market, own.demand, room);
        if (result.proposal.capacity < static_cast<double>(own.demand.wanted.count()) - replica_rounding)
            result.limited_by = limit_reason(market, unlimited, result.proposal, room);
        add_needs(own, limited[role] ? wishes[role] : unlimited.target, result);
        if (own.closed) continue;
        used[role] = in_use(market, result.proposal.target);
        // What is too little for one more replica of this role may be enough for the next one.
        const Amounts ordered = amounts_of(market.offers, result.proposal.target);
        for (const Resource r : budgeted) granted[role][r] = std::max(granted[role][r], ordered[r]);
    }
    return out;
}

}  // namespace dynaplan::plan::pipeline
