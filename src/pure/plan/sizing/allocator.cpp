#include "plan/sizing/allocator.hpp"

#include <algorithm>
#include <cmath>
#include <functional>
#include <queue>
#include <tuple>

namespace dynaplan::plan {

namespace {

constexpr double held_factor = 1.3;  // on the share of a need; a smaller difference moves no replica
constexpr double most_lots = 64.0;   // of one claim in one tier; bounds the time for huge claims
constexpr double extreme_weight = 1e50;

// One replica at a time goes to the claim that is shortest for its weight. Returns what is left.
template <class Need>
double share_tier(const Need& need_of, double left, std::span<const Claim> claims,
                  std::vector<double>& granted) {
    using Place = std::tuple<double, double, std::size_t>;
    const auto place_of = [&](std::size_t i) {
        const Claim& claim = claims[i];
        const double weight = std::clamp(claim.weight, 1.0 / extreme_weight, extreme_weight);
        if (claim.by_weight) return Place{(granted[i] + claim.replica / 2.0) / weight, -weight, i};
        const double rank = weight * weight * (granted[i] < claim.held ? held_factor : 1.0);
        return Place{granted[i] / need_of(claim) / rank, -rank, i};
    };
    std::priority_queue<Place, std::vector<Place>, std::greater<>> waiting;
    for (std::size_t i = 0; i < claims.size(); ++i) {
        if (granted[i] < need_of(claims[i])) waiting.push(place_of(i));
    }
    while (!waiting.empty()) {
        const std::size_t i = std::get<2>(waiting.top());
        waiting.pop();
        const Claim& claim = claims[i];
        const double need = need_of(claim);
        const double divided = claim.by_weight ? left / static_cast<double>(claims.size()) : need;
        const double replicas =
            std::min(std::ceil(divided / claim.replica / most_lots), std::floor(left / claim.replica));
        const double end = granted[i] < claim.held ? std::min(claim.held, need) : need;
        const double lot = std::min(replicas * claim.replica, end - granted[i]);
        if (!(lot > 0.0)) continue;
        granted[i] += lot;
        left -= lot;
        if (granted[i] < need) waiting.push(place_of(i));
    }
    return left;
}

}  // namespace

std::vector<double> allocate(double budget, std::span<const Claim> claims) {
    return allocate(budget, claims, std::vector<double>(claims.size()));
}

std::vector<double> allocate(double budget, std::span<const Claim> claims, std::vector<double> granted) {
    double left = std::max(0.0, budget);
    const auto serve = [&](const auto& need_of) {
        double asked = 0.0;
        for (std::size_t i = 0; i < claims.size(); ++i)
            asked += std::max(0.0, need_of(claims[i]) - granted[i]);
        if (asked > left) {
            left = share_tier(need_of, left, claims, granted);
            return;
        }
        for (std::size_t i = 0; i < claims.size(); ++i) granted[i] = std::max(granted[i], need_of(claims[i]));
        left -= asked;
    };
    for (const Tier tier : {minimum_tier, present_tier, forecast_tier, reserve_tier}) {
        if (tier == present_tier)
            serve([](const Claim& claim) { return std::min(claim.lasting, claim.up_to[present_tier]); });
        serve([tier](const Claim& claim) { return claim.up_to[tier]; });
    }
    return granted;
}

PerRole<double> allocate_to_roles(double budget, PerRole<Claim> claims, PerRole<double> unyielding) {
    PerRole<double> standing;
    for (const Role role : all_roles) {
        standing[role] = std::min(claims[role].held, claims[role].all());
        unyielding[role] =
            std::max(claims[role].up_to[minimum_tier], std::min(unyielding[role], standing[role]));
    }
    if (claims.prefill.up_to[minimum_tier] + claims.decode.up_to[minimum_tier] > budget) return standing;
    if (unyielding.prefill + unyielding.decode <= budget) {
        for (const Role role : all_roles) claims[role].up_to[minimum_tier] = unyielding[role];
    }
    const std::vector<double> granted = allocate(budget, std::array{claims.prefill, claims.decode});
    return {granted.front(), granted.back()};
}

}  // namespace dynaplan::plan
