#include "plan/pipeline/decide/pool_limits.hpp"

#include <algorithm>
#include <cmath>

namespace dynaplan::plan::pipeline {

namespace {

constexpr double over_share_factor = 1.15;  // chance moves a role's share of a short budget by less

// What a role's replicas use: those that are ordered, and those that have yet to stop.
Amounts held_by(const Market& market, const Counts* target) {
    Counts counts(market.pools.size());
    for (std::size_t i = 0; i < counts.size(); ++i) {
        const PoolView& pool = market.pools[i];
        counts[i] =
            std::max(pool.ready + pool.stuck, target != nullptr ? (*target)[i] : pool.desired + pool.stuck);
    }
    return amounts_of(market.offers, counts);
}

// Stuck replicas are in no plan, but they hold their GPUs.
Amounts with_stuck(const Market& market, Counts counts) {
    for (std::size_t i = 0; i < counts.size(); ++i) counts[i] += market.pools[i].stuck;
    return amounts_of(market.offers, counts);
}

// The most of a budget that a role may order. A short one is divided in proportion to the claims.
double share_of(double budget, double claim, double other_claim, double held, double least,
                double other_least) {
    if (claim + other_claim <= budget) return budget - other_claim;
    const double share = budget * ratio(claim, claim + other_claim);
    const double tolerated =
        std::min(over_share_factor * share, budget - (budget - share) / over_share_factor);
    return std::max(least, std::min(std::max(share, std::min(held, tolerated)), budget - other_least));
}

bool fits(const Amounts& used, const Amounts& room) {
    return std::ranges::equal(used, room, std::less_equal{});
}

struct Claim {
    Amounts planned{};
    Amounts least{};
    Amounts held{};
};

MixRoom room_of(const Amounts& budget, const Claim& own, const Claim& other, const Amounts& bounds) {
    MixRoom room{bounds, bounds};
    for (const Resource r : {gpu_resource, watt_resource}) {
        if (!std::isfinite(budget[r])) continue;
        room.limit[r] =
            share_of(budget[r], own.planned[r], other.planned[r], own.held[r], own.least[r], other.least[r]);
        room.free[r] = budget[r] - other.held[r];
    }
    return room;
}

// The least of a resource that gives the capacity of a plan, whatever the price.
double least_for(const Market& market, const Counts& plan, Resource r) {
    std::vector<Offer> offers = market.offers;
    for (Offer& offer : offers) offer.price = offer.kept_price = offer.takes[r];
    const double capacity = capacity_of(offers, plan);
    const Mixture lean = cheapest_mixture(offers, {capacity, capacity}, {HUGE_VAL, HUGE_VAL, HUGE_VAL});
    return std::min(with_stuck(market, lean.counts)[r], with_stuck(market, plan)[r]);
}

// What one role needs comes before what makes the other one cheaper.
void put_needs_first(PerRole<Claim>& claims, const PerRole<PooledRole>& in, const PerRole<PooledResult>& out,
                     Resource r, double budget) {
    const double planned = claims.prefill.planned[r] + claims.decode.planned[r];
    if (planned <= budget) return;
    PerRole<double> needs;
    for (const Role role : all_roles) {
        const Market& market = *in[role].market;
        needs[role] = market.closed ? claims[role].planned[r] : least_for(market, out[role].proposal.plan, r);
    }
    const double needed = needs.prefill + needs.decode;
    const double share = std::max(0.0, ratio(budget - needed, planned - needed));
    for (const Role role : all_roles) {
        Claim& claim = claims[role];
        claim.planned[r] = needs[role] + std::floor(share * (claim.planned[r] - needs[role]));
        // A role without stock claims only what it has, so each cut would lead to the next.
        const double unclaimed = budget - claims.prefill.least[r] - claims.decode.least[r];
        if (out[role].proposal.lacks_stock)
            claim.least[r] += std::max(0.0, std::min(needs[role] - claim.least[r], unclaimed));
    }
}

Amounts bounds_of(Role role, const PlannerConfig& config) {
    const std::optional<Replicas> most = config.maximum(role);
    return {HUGE_VAL, HUGE_VAL, most ? static_cast<double>(most->count()) : HUGE_VAL};
}

Reason limit_reason(const Market& market, const MixProposal& unlimited, const MixProposal& limited,
                    const MixRoom& room) {
    if (limited.capacity >= unlimited.capacity) return Reason::maximum_applied;
    const bool by_power =
        amounts_of(market.offers, unlimited.plan)[watt_resource] > room.limit[watt_resource];
    return by_power ? Reason::power_budget_clamped : Reason::budget_capped;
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
    Amounts budget = budget_of(config);
    PerRole<PooledResult> out;
    PerRole<Claim> claims;
    for (const Role role : roles_in(config.mode)) {
        PooledRole& r = in[role];
        const Offers offers = r.market->offers;
        const Amounts bounds = bounds_of(role, config);
        // The last role makes up the lower GPU bound.
        if (role == roles_in(config.mode).back())
            r.demand.least[gpu_resource] =
                static_cast<double>(config.min_gpu_budget) - claims.prefill.planned[gpu_resource];
        const MixProposal& unlimited = out[role].proposal =
            r.mix->propose(*r.market, r.demand, {bounds, bounds});
        out[role].gpus_without_budget = amounts_of(offers, unlimited.target)[gpu_resource];
        Claim& claim = claims[role];
        claim.held = held_by(*r.market, nullptr);
        claim.planned = r.market->closed ? claim.held : with_stuck(*r.market, unlimited.plan);
        for (const Resource k : {gpu_resource, watt_resource}) {
            double smallest = HUGE_VAL;
            for (std::size_t i = 0; i < offers.size(); ++i) {
                const Offer& offer = offers[i];
                if (r.market->pools[i].most > 0) smallest = std::min(smallest, offer.takes[k]);
                claim.least[k] += offer.takes[k] * static_cast<double>(offer.least);
            }
            const double replicas =
                std::max(r.demand.least[replica_resource], r.demand.wanted > Replicas{0} ? 1.0 : 0.0);
            if (std::isfinite(smallest)) claim.least[k] = std::max(claim.least[k], replicas * smallest);
            budget[k] -= r.foreign[k];
        }
    }
    if (config.mode == Mode::disagg) {
        for (const Resource r : {gpu_resource, watt_resource}) put_needs_first(claims, in, out, r, budget[r]);
    }
    for (const Role role : roles_in(config.mode)) {
        const PooledRole& r = in[role];
        PooledResult& result = out[role];
        const Claim& other = claims[role == Role::prefill ? Role::decode : Role::prefill];
        const MixRoom room = room_of(budget, claims[role], other, bounds_of(role, config));
        const MixProposal unlimited = result.proposal;
        if (!fits(amounts_of(r.market->offers, unlimited.target), room.limit) ||
            !fits(held_by(*r.market, &unlimited.target), room.free))
            result.proposal = r.mix->propose(*r.market, r.demand, room);
        if (result.proposal.capacity < static_cast<double>(r.demand.wanted.count()) - replica_rounding)
            result.limited_by = limit_reason(*r.market, unlimited, result.proposal, room);
        if (!r.market->closed) claims[role].held = held_by(*r.market, &result.proposal.target);
    }
    return out;
}

}  // namespace dynaplan::plan::pipeline
