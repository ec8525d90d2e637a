// The half of the arbiter that knows the quotas, and the deployments that have several seats.
#include <algorithm>
#include <map>

#include "budget/arbiter.hpp"

namespace dynaplan::budget {

std::vector<std::size_t> Arbiter::seats_of(std::int64_t deployment) const {
    std::vector<std::size_t> own{static_cast<std::size_t>(deployment)};
    for (std::size_t i = config_.names.size(); i < seats_.size(); ++i) {
        if (owner(i) == own.front()) own.push_back(i);
    }
    return own;
}

Gpus Arbiter::sum(std::int64_t deployment, Gpus Seat::*member) const {
    Gpus all{0};
    for (const std::size_t i : seats_of(deployment)) all = all + seats_.at(i).*member;
    return all;
}

Grants Arbiter::parts(std::int64_t deployment) const {
    Grants grants;
    for (const std::size_t i : seats_of(deployment)) grants.push_back(grant_of(i, seats_.at(i).limit));
    return grants;
}

std::vector<QuotaUse> Arbiter::use_of(Level level) const {
    const bool types = level == type_level;
    const std::vector<Quota>& quotas = types ? config_.quotas.types : config_.quotas.namespaces;
    if (quotas.empty()) return {};
    std::map<std::string, QuotaUse> by_name;
    const auto add = [&](const std::string& name, Gpus held, Gpus wanted) {
        if (name.empty()) return;
        QuotaUse& use = by_name[name];
        use = {quota_of(quotas, name), use.held + held, use.wanted + wanted};
    };
    for (const Quota& quota : quotas) {
        if (types || quota.name != any_other) add(quota.name, {}, {});
    }
    for (const Seat& seat : seats_) {
        add(types ? seat.ask.gpu_type : seat.ask.name_space, seat.held, wanted_of(seat.ask));
        if (!types) continue;
        for (const auto& [type, gpus] : seat.ask.other_types) add(type, gpus, {});
    }
    std::vector<QuotaUse> uses;
    uses.reserve(by_name.size());
    for (const auto& [name, use] : by_name) uses.push_back(use);
    return uses;
}

Budgets Arbiter::budgets(bool less_old_pods) const {
    Budgets out;
    out.all.push_back({config_.most});
    out.of_seat.assign(seats_.size(), {Budgets::none, Budgets::none, Budgets::none, 0});
    const Quotas& quotas = config_.quotas;
    if (quotas.empty()) return out;
    std::map<std::pair<Level, std::string>, std::size_t> numbers;
    const auto number_of = [&](Level level, const Quota& quota) {
        const auto [found, is_new] = numbers.try_emplace({level, quota.name}, out.all.size());
        if (is_new) out.all.push_back({quota.most.value_or(unlimited_gpus), quota.weight});
        return found->second;
    };
    // The order of the file decides ties, so that they do not depend on the deployments.
    for (const Quota& quota : quotas.namespaces) number_of(namespace_level, quota);
    for (std::size_t i = 0; i < seats_.size(); ++i) {
        const Ask& ask = seats_[i].ask;
        const auto draws_on = [&](Level level, const Quota& quota) {
            out.of_seat[i][level] = number_of(level, quota);
        };
        if (!ask.gpu_type.empty()) draws_on(type_level, quota_of(quotas.types, ask.gpu_type));
        if (!ask.part.empty()) draws_on(deployment_level, {config_.names[owner(i)], ask.most});
        if (!quotas.namespaces.empty())
            draws_on(namespace_level, quota_of(quotas.namespaces, ask.name_space));
        if (!less_old_pods) continue;
        for (const auto& [type, gpus] : ask.other_types) {
            const std::size_t budget = number_of(type_level, quota_of(quotas.types, type));
            out.all[budget].left = out.all[budget].left - gpus;
        }
    }
    return out;
}

Budgets Arbiter::uncommitted() const {
    Budgets free = budgets(true);
    for (std::size_t i = 0; i < seats_.size(); ++i) free.take(i, seats_[i].committed());
    return free;
}

// For a long time, less above its minimum than the mean of the seats with the same quotas.
bool Arbiter::starves_among_peers(std::size_t i, TimePoint now) const {
    if (!starves(i, unlimited_gpus, now)) return false;
    const Ask& own = seats_[i].ask;
    const auto above = [this](std::size_t k) { return std::max(seats_[k].limit - minimum(k), Gpus{0}); };
    Gpus lead{0};
    for (std::size_t k = 0; k < seats_.size(); ++k) {
        const Ask& other = seats_[k].ask;
        if (other.gpu_type == own.gpu_type &&
            (config_.quotas.namespaces.empty() || other.name_space == own.name_space))
            lead = lead + above(k) - above(i);
    }
    return lead > Gpus{0};
}

void Arbiter::add_bids(std::size_t i, bool starving, std::vector<Bid>& bids) const {
    const Seat& seat = seats_[i];
    const Ask& ask = seat.ask;
    const auto amount = [](auto count) { return static_cast<double>(count.count()); };
    Gpus turn = seat.turn_ends ? std::min(present_of(ask), seat.limit) : Gpus{0};
    if (starving) turn = next_useful(ask, seat.limit).value_or(turn);
    const std::vector<plan::Claim> claims = claims_of(ask);
    const std::vector<double> turns = plan::allocate(amount(turn), claims);
    const bool stays = ask.fixed || seat.excused_until;
    double unassigned = stays ? amount(seat.held) : 0.0;
    std::size_t k = 0;
    for (const Role role : all_roles) {
        const std::optional<RoleAsk>& own = ask.role[role];
        if (!own) continue;
        const plan::Claim& claim = claims[k];
        const double kept =
            stays ? claim.held : std::min({amount(own->last) * claim.replica, claim.held, claim.all()});
        const LoadGpus load = load_of(*own);
        bids.push_back({i, claim, kept, turns[k++], ask.fixed && ask.value == 0.0, amount(load.present),
                        amount(load.forecast)});
        unassigned -= kept;
    }
    // As in divide(), a deployment that grows may have the GPUs of its terminating replicas once more.
    const double beside = wanted_of(ask) > targets_of(ask) ? amount(ask.terminating) : 0.0;
    if (beside > 0.0 || unassigned > 0.0)
        bids.push_back(
            {i, {.up_to = {0.0, 0.0, 0.0, beside}, .weight = ask.value}, std::max(0.0, unassigned)});
}

// What a namespace keeps above its share lowers no limit of another one. It only leaves fewer GPUs free.
Arbiter::Plan Arbiter::plan_with_quotas(TimePoint now) const {
    Plan plan;
    plan.limit.resize(seats_.size());
    std::vector<Bid> bids;
    for (std::size_t i = 0; i < seats_.size(); ++i) {
        const bool starving = starves_among_peers(i, now);
        if (starving) plan.starving.push_back(i);
        add_bids(i, starving, bids);
    }
    std::ranges::stable_sort(plan.starving, {}, [&](std::size_t i) { return seats_[i].waits_since; });
    const std::vector<double> granted = divide_budgets(budgets(false), bids);
    for (std::size_t k = 0; k < bids.size(); ++k) {
        Gpus& limit = plan.limit[bids[k].seat];
        limit = limit + Gpus{static_cast<std::int64_t>(granted[k])};
    }
    leave_room(plan);
    return plan;
}

}  // namespace dynaplan::budget
