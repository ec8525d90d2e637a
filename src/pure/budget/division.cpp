#include "budget/division.hpp"

#include <algorithm>
#include <cmath>
#include <functional>
#include <map>
#include <numeric>
#include <utility>

namespace dynaplan::budget {

namespace {

using Group = std::vector<std::size_t>;  // of bids

class Divider {
public:
    Divider(Budgets budgets, std::span<const Bid> bids)
        : budgets_{std::move(budgets)}, bids_{bids}, granted_(bids.size()), offered_(bids.size()) {}

    void give(std::size_t i, double gpus) {
        granted_[i] += gpus;
        budgets_.take(bids_[i].seat, Gpus{static_cast<std::int64_t>(gpus)});
    }

    std::vector<double> run() {
        for (const bool with_advice : {false, true}) {
            while (run_round(with_advice)) {
            }
        }
        return granted_;
    }

private:
    [[nodiscard]] double step_of(std::size_t i) const {
        return granted_[i] < bids_[i].kept ? 1.0 : bids_[i].claim.replica;
    }

    [[nodiscard]] std::map<std::size_t, Group> by_budget(const Group& group, Level level) const {
        std::map<std::size_t, Group> groups;
        for (const std::size_t i : group) groups[budgets_.of_seat[bids_[i].seat][level]].push_back(i);
        return groups;
    }

    // Returns false if nothing more fits.
    bool run_round(bool with_advice) {
        Group all(bids_.size());
        std::iota(all.begin(), all.end(), 0);
        for (const std::size_t i : all) {
            const Bid& bid = bids_[i];
            const auto left = static_cast<double>(budgets_.left(bid.seat).count());
            // The allocator's steps grow with a claim, so a huge one is cut to what could fit.
            const double most = std::floor((granted_[i] + left) / bid.claim.replica) * bid.claim.replica;
            const double wanted = bid.advice && !with_advice ? 0.0 : std::min(bid.claim.all(), most);
            offered_[i] = step_of(i) <= left ? std::max({bid.kept, wanted, granted_[i]}) : granted_[i];
        }
        if (offered_ == granted_) return false;
        for (const Level level : {type_level, deployment_level, namespace_level, total_level}) {
            for (const auto& [budget, group] : by_budget(all, level)) {
                if (budget != Budgets::none)
                    share_by_namespace(static_cast<double>(budgets_.all[budget].left.count()), group);
            }
        }
        for (const std::size_t i : all)
            budgets_.take(bids_[i].seat, Gpus{static_cast<std::int64_t>(offered_[i] - granted_[i])});
        return std::exchange(granted_, offered_) != offered_;
    }

    void share_by_namespace(double gpus, const Group& group) {
        const std::map<std::size_t, Group> namespaces = by_budget(group, namespace_level);
        if (namespaces.size() == 1) return share_by_tier(gpus, group);
        std::vector<plan::Claim> claims;
        std::vector<double> before;
        for (const auto& [budget, own] : namespaces) {
            plan::Claim& claim =
                claims.emplace_back(plan::Claim{.replica = std::max(1.0, gpus), .by_weight = true});
            if (budget != Budgets::none) claim.weight = budgets_.all[budget].weight;
            before.push_back(0.0);
            for (const std::size_t i : own) {
                before.back() += granted_[i];
                claim.up_to[plan::spare_tier] += offered_[i];
                if (offered_[i] > granted_[i]) claim.replica = std::min(claim.replica, step_of(i));
            }
        }
        const std::vector<double> shares = plan::allocate(gpus, claims, before);
        for (std::size_t k = 0; const auto& [budget, own] : namespaces) {
            if (shares[k] < claims[k].all()) share_by_tier(shares[k] - before[k], own);
            ++k;
        }
    }

    void share_by_tier(double gpus, const Group& group) {
        std::vector<double> amounts(group.size());
        std::ranges::transform(group, amounts.begin(), [this](std::size_t i) { return granted_[i]; });
        const auto sum = [&] { return std::accumulate(amounts.begin(), amounts.end(), 0.0); };
        const double end = sum() + gpus;
        const auto serve = [&](const auto& claim_of) {
            std::vector<plan::Claim> claims;
            for (const std::size_t i : group) {
                for (double& tier : claims.emplace_back(claim_of(bids_[i])).up_to)
                    tier = std::min(tier, offered_[i]);
            }
            amounts = plan::allocate(end - sum(), claims, amounts);
        };
        serve([](const Bid& bid) { return plan::Claim{{bid.kept}}; });
        serve([](const Bid& bid) {
            plan::Claim claim = bid.claim;
            claim.up_to = {claim.up_to[plan::minimum_tier], bid.turn};
            return claim;
        });
        serve([](const Bid& bid) { return bid.claim; });
        for (std::size_t k = 0; k < group.size(); ++k) offered_[group[k]] = amounts[k];
    }

    Budgets budgets_;
    std::span<const Bid> bids_;
    std::vector<double> granted_;  // in earlier rounds
    std::vector<double> offered_;  // the same with what this round has let through so far
};

}  // namespace

Gpus Budgets::left(std::size_t seat) const {
    Gpus least{INT64_MAX};
    for (const std::size_t budget : of_seat[seat]) {
        if (budget != none) least = std::min(least, all[budget].left);
    }
    return least;
}

void Budgets::take(std::size_t seat, Gpus gpus) {
    for (const std::size_t budget : of_seat[seat]) {
        if (budget != none) all[budget].left = all[budget].left - gpus;
    }
}

std::vector<Gpus> Budgets::equal_parts() const {
    std::map<std::size_t, std::int64_t> seats;
    for (const auto& own : of_seat) {
        for (const std::size_t budget : own) ++seats[budget];
    }
    seats.erase(none);
    Budgets each = *this;
    for (const auto& [budget, count] : seats) each.all[budget].left = Gpus{all[budget].left.count() / count};
    std::vector<Gpus> parts(of_seat.size());
    for (std::size_t i = 0; i < parts.size(); ++i) parts[i] = std::max(each.left(i), Gpus{0});
    return parts;
}

std::vector<double> divide_budgets(Budgets budgets, std::span<const Bid> bids) {
    std::vector<double> shares = Divider{budgets, bids}.run();
    if (std::ranges::equal(bids, shares, std::less_equal{}, &Bid::kept)) return shares;
    // What is kept above a share never becomes free. The others keep what they hold within theirs, and
    // divide what is really left.
    Divider rest{std::move(budgets), bids};
    for (std::size_t i = 0; i < bids.size(); ++i)
        rest.give(i, std::max(bids[i].kept, std::min(shares[i], bids[i].claim.held)));
    return rest.run();
}

}  // namespace dynaplan::budget
