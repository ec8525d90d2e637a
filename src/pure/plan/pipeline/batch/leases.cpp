#include "plan/pipeline/batch/leases.hpp"

#include <algorithm>
#include <cmath>
#include <numeric>

#include "plan/pipeline/measure/scales.hpp"
#include "plan/pipeline/measure/work.hpp"

namespace dynaplan::plan::pipeline {

namespace {

// Shares of the unused capacity.
std::vector<double> fair_shares(std::span<const LeaseWish> wishes) {
    std::vector<double> shares;
    shares.reserve(wishes.size());
    for (const LeaseWish& wish : wishes) shares.push_back(ratio(std::min(wish.due, wish.wanted), wish.whole));
    double left = 1.0 - std::accumulate(shares.begin(), shares.end(), 0.0);
    if (left <= 0.0) {
        for (double& share : shares) share /= 1.0 - left;
        return shares;
    }
    const auto unmet = [&](std::size_t i) { return ratio(wishes[i].wanted, wishes[i].whole) - shares[i]; };
    std::vector<std::size_t> order(wishes.size());
    std::iota(order.begin(), order.end(), 0);
    std::ranges::stable_sort(order, {}, unmet);
    auto waiting = static_cast<double>(order.size());
    for (const std::size_t i : order) {
        const double more = std::min(unmet(i), left / waiting);
        shares[i] += more;
        left -= more;
        waiting -= 1.0;
    }
    return shares;
}

}  // namespace

std::vector<std::int64_t> divide_unused(std::span<const LeaseWish> wishes) {
    const std::vector<double> shares = fair_shares(wishes);
    double free = 1.0;
    for (const LeaseWish& wish : wishes) free -= ratio(wish.held, wish.whole);
    std::vector<std::int64_t> limits;
    limits.reserve(wishes.size());
    double carried = 0.0;  // what rounding_error has taken from the earlier ones
    for (std::size_t i = 0; i < wishes.size(); ++i) {
        const LeaseWish& wish = wishes[i];
        const double offered = (shares[i] + carried) * wish.whole;
        const double limit = std::floor(
            std::min({offered, wish.wanted, wish.held + std::max(0.0, free) * wish.whole}) + rounding_error);
        carried = ratio(std::clamp(offered - limit, 0.0, 1.0), wish.whole, carried);
        free -= ratio(std::max(0.0, limit - wish.held), wish.whole);
        limits.push_back(std::llround(limit));
    }
    return limits;
}

}  // namespace dynaplan::plan::pipeline
