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
using Amounts = std::vector<double>;     // of GPUs, for each bid of a group

double sum_of(const Amounts& amounts) { return std::accumulate(amounts.begin(), amounts.end(), 0.0); }

// What a bid may claim up to a tier against other namespaces. `share` is its part of its namespace's share.
double ranked(const Bid& bid, plan::Tier tier, double share) {
    const auto& up_to = bid.claim.up_to;
    const double stated = std::min(share, std::max(bid.kept, up_to[tier]));
    if (tier == plan::minimum_tier) return stated;
    const double load = tier == plan::present_tier ? bid.present_load : bid.forecast_load;
    return std::max(stated, std::min(load, up_to[tier]));
}

// The bids of one namespace in the division of one budget.
struct Team {
    Group bids;
    double weight = 1.0;
    Amounts has;
    Amounts wants;             // in the tier that is being served
    bool prefers_held = true;  // between bids that are about equally short
};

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
    [[nodiscard]] double step_of(std::size_t i, double has) const {
        return has < bids_[i].kept ? 1.0 : bids_[i].claim.replica;
    }

    static Amounts part_of(const Amounts& all, const Group& group) {
        Amounts part(group.size());
        std::ranges::transform(group, part.begin(), [&all](std::size_t i) { return all[i]; });
        return part;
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
            offered_[i] =
                step_of(i, granted_[i]) <= left ? std::max({bid.kept, wanted, granted_[i]}) : granted_[i];
        }
        if (offered_ == granted_) return false;
        for (const Level level : {type_level, deployment_level, namespace_level, total_level}) {
            for (const auto& [budget, group] : by_budget(all, level)) {
                if (budget != Budgets::none)
                    share(static_cast<double>(budgets_.all[budget].left.count()), group);
            }
        }
        for (const std::size_t i : all)
            budgets_.take(bids_[i].seat, Gpus{static_cast<std::int64_t>(offered_[i] - granted_[i])});
        return std::exchange(granted_, offered_) != offered_;
    }

    // Lowers the offers of a group until they fit `gpus`.
    void share(double gpus, const Group& group) {
        const double end = sum_of(part_of(granted_, group)) + gpus;
        if (sum_of(part_of(offered_, group)) <= end) return;
        std::vector<Team> teams;
        for (const auto& [budget, own] : by_budget(group, namespace_level)) {
            teams.push_back({own, budget == Budgets::none ? 1.0 : budgets_.all[budget].weight,
                             part_of(granted_, own), part_of(offered_, own)});
        }
        if (teams.size() == 1) {
            share_by_tier(gpus, teams.front());
        } else {
            share_across_namespaces(end, teams);
        }
        for (const Team& team : teams) {
            for (std::size_t k = 0; k < team.bids.size(); ++k) offered_[team.bids[k]] = team.has[k];
        }
    }

    // `end` includes what the teams have.
    void share_across_namespaces(double end, std::vector<Team>& teams) const {
        std::vector<Team> shares = teams;
        // A share must not depend on what it has led to, or each division would move a few more GPUs.
        for (Team& team : shares) team.prefers_held = false;
        share_by_weight(end, shares);
        const auto serve = [&](plan::Tier tier, bool only_lasting) {
            for (std::size_t t = 0; t < teams.size(); ++t) {
                Team& team = teams[t];
                for (std::size_t k = 0; k < team.bids.size(); ++k) {
                    const std::size_t i = team.bids[k];
                    const double most = only_lasting ? bids_[i].claim.lasting : HUGE_VAL;
                    team.wants[k] = std::min({ranked(bids_[i], tier, shares[t].has[k]), offered_[i], most});
                }
            }
            share_by_weight(end, teams);
        };
        serve(plan::minimum_tier, false);
        serve(plan::present_tier, true);
        serve(plan::present_tier, false);
        serve(plan::forecast_tier, false);
        for (Team& team : teams) team.wants = part_of(offered_, team.bids);
        share_by_weight(end, teams);
    }

    [[nodiscard]] plan::Claim claim_of(const Team& team) const {
        plan::Claim claim{.replica = HUGE_VAL, .weight = team.weight, .by_weight = true};
        for (std::size_t k = 0; k < team.bids.size(); ++k) {
            claim.up_to[plan::reserve_tier] += std::max(team.has[k], team.wants[k]);
            if (team.wants[k] > team.has[k])
                claim.replica = std::min(claim.replica, step_of(team.bids[k], team.has[k]));
        }
        return claim;
    }

    // What is too little for a replica of one team may do for one of another, so the rest is offered again.
    void share_by_weight(double end, std::vector<Team>& teams) const {
        while (offer_by_weight(end, teams)) {
        }
    }

    // Returns false if no team has got more.
    bool offer_by_weight(double end, std::vector<Team>& teams) const {
        Amounts before(teams.size());
        std::ranges::transform(teams, before.begin(), [](const Team& team) { return sum_of(team.has); });
        const double left = end - sum_of(before);
        std::vector<plan::Claim> claims(teams.size());
        std::ranges::transform(teams, claims.begin(), [this](const Team& team) { return claim_of(team); });
        const Amounts after = plan::allocate(left, claims, before);
        bool more = false;
        for (std::size_t t = 0; t < teams.size(); ++t) {
            if (after[t] > before[t]) share_by_tier(after[t] - before[t], teams[t]);
            more = more || sum_of(teams[t].has) > before[t];
        }
        return more;
    }

    void share_by_tier(double gpus, Team& team) const {
        const double end = sum_of(team.has) + gpus;
        const auto serve = [&](const auto& claim_for) {
            std::vector<plan::Claim> claims;
            for (std::size_t k = 0; k < team.bids.size(); ++k) {
                plan::Claim& claim = claims.emplace_back(claim_for(bids_[team.bids[k]]));
                for (double& tier : claim.up_to) tier = std::min(tier, team.wants[k]);
                if (!team.prefers_held) claim.held = 0.0;
            }
            team.has = plan::allocate(end - sum_of(team.has), claims, team.has);
        };
        serve([](const Bid& bid) { return plan::Claim{{bid.kept}}; });
        serve([](const Bid& bid) {
            plan::Claim claim = bid.claim;
            claim.up_to = {claim.up_to[plan::minimum_tier], bid.turn};
            claim.lasting = HUGE_VAL;
            return claim;
        });
        serve([](const Bid& bid) { return bid.claim; });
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
    // divide what is really left. They give up reserves only if that frees GPUs for another's load.
    const auto stays = [&](std::size_t i, double most) {
        return std::max(bids[i].kept, std::min({shares[i], bids[i].claim.held, most}));
    };
    Budgets left = budgets;
    for (std::size_t i = 0; i < bids.size(); ++i)
        left.take(bids[i].seat, Gpus{static_cast<std::int64_t>(stays(i, shares[i]))});
    Divider rest{std::move(budgets), bids};
    for (std::size_t i = 0; i < bids.size(); ++i) {
        const bool exceeded = left.left(bids[i].seat) < Gpus{0};
        rest.give(i, stays(i, exceeded ? shares[i] : bids[i].claim.up_to[plan::present_tier]));
    }
    return rest.run();
}

}  // namespace dynaplan::budget
