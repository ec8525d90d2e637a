#include "explain/pool_text.hpp"

#include "core/plural.hpp"
#include "core/printable.hpp"
#include "wire/base/figures.hpp"

namespace dynaplan::explain {

namespace {

std::string pool_line(const PoolResult& pool) {
    std::string out = "Pool " + pool.name + ": " + pluralized(pool.replicas.count(), "replica");
    if (pool.ready != pool.replicas) out += " (" + std::to_string(pool.ready.count()) + " ready)";
    out += ", because " + std::string{pool_cause(pool)} + ".";
    if (pool.replica_rps) {
        out += " A replica serves " + wire::brief(*pool.replica_rps) + " requests/s";
        if (pool.price_per_million_tokens)
            out += ", at a cost of " + wire::brief(*pool.price_per_million_tokens) + " per million tokens";
        out += ".";
    } else if (pool.reason != PoolReason::too_slow) {
        out += " Its speed is not measured yet.";
    }
    if (pool.startup) out += " It starts in " + wire::brief(pool.startup->count()) + " s.";
    constexpr double least_losses_per_day = 0.05;
    if (pool.losses_per_day >= least_losses_per_day)
        out += " It has lost replicas lately, and the plan assumes " + wire::brief(*pool.losses_per_day) +
               " losses a day.";
    return out;
}

}  // namespace

std::string_view pool_cause(const PoolResult& pool) {
    switch (pool.reason) {
        case PoolReason::cheapest:
            return pool.price ? "that is the cheapest mix" : "pools are filled in the order of their list";
        case PoolReason::not_needed: return "other pools carry the load";
        case PoolReason::fallback: return "it stands in for replicas that have not started";
        case PoolReason::unavailable: return "its replicas stay requested until they can start";
        case PoolReason::leaving: return "its replicas stay until their replacements are ready";
        case PoolReason::bridge: return "it starts sooner than the replicas that will carry the load";
        case PoolReason::loss_cover: return "it keeps a reserve in case another pool loses replicas";
        case PoolReason::loss_limit: return "it loses replicas too often to take more load";
        case PoolReason::probe: return "its speed and start-up time are being measured";
        case PoolReason::minimum: return "that is its minimum";
        case PoolReason::maximum: return "that is its maximum";
        case PoolReason::budget: return "a budget or the role's maximum allows no more";
        case PoolReason::too_slow: return "even an idle replica misses a latency target";
    }
    return "";
}

std::vector<std::string> pool_lines(const Stages& s) {
    if (s.pools.empty()) return {};
    double price = 0.0;
    for (const PoolResult& pool : s.pools) {
        const Replicas paid = std::max(Replicas{0}, pool.replicas - pool.unavailable);
        price += pool.price.value_or(0.0) * static_cast<double>(paid.count());
    }
    std::string mix = "Mix: " + pluralized(s.limit.replicas.count(), "replica") + " in all";
    if (s.pools.front().price) mix += ", at a cost of " + wire::brief(price) + " an hour";
    mix += s.reference_pool.empty() ? "."
                                    : ". The stages above count replicas of pool " + s.reference_pool + ".";
    std::vector<std::string> lines{mix};
    for (const PoolResult& pool : s.pools) lines.push_back(pool_line(pool));
    return lines;
}

std::string pool_detail(const Stages& s) {
    std::string out;
    for (const PoolResult& pool : s.pools) {
        if (pool.replicas != pool.ready)
            out += (out.empty() ? "" : "; ") + pool.name + ": " + std::string{pool_cause(pool)};
    }
    return out.empty() ? "replicas that had not started are cancelled" : out;
}

std::vector<std::string> pool_findings(const Stages& s) {
    std::vector<std::string> findings;
    if (s.without_pool > Replicas{0})
        findings.push_back("Workers without a pool: " + std::to_string(s.without_pool.count()) +
                           ". They are not scaled, and their GPUs count against the budget.");
    if (s.in_two_pools > Replicas{0})
        findings.push_back("Workers that match two pools: " + std::to_string(s.in_two_pools.count()) +
                           ". Each is counted in the first pool; give the pools separate targets.");
    return findings;
}

std::string obstacle_finding(const ObstacleResult& obstacle) {
    constexpr std::size_t longest_cause = 800;  // an Event's message has at most 1 KiB
    std::string out;
    if (obstacle.unschedulable > Replicas{0})
        out = pluralized(obstacle.unschedulable.count(), "replica") + " cannot start";
    if (obstacle.disrupted > Replicas{0})
        out += (out.empty() ? "" : ", and ") + pluralized(obstacle.disrupted.count(), "replica") +
               " will be removed";
    if (out.empty()) out = "Scaling does not take effect";
    if (!obstacle.cause.empty()) out += " (" + printable(obstacle.cause, longest_cause) + ")";
    return (obstacle.pool.empty() ? "" : "Pool " + obstacle.pool + ": ") + out + ".";
}

}  // namespace dynaplan::explain
