// The guard's record of proposals and decisions that have no outcome yet.
#include <algorithm>

#include "plan/fleet/guard.hpp"

namespace dynaplan::plan {

void Guard::sync_open(TimePoint at) {
    for (const Role role : all_roles) {
        std::optional<Replicas> target;
        for (const OpenDecision& decision : open_) {
            if (decision.target[role]) target = decision.target[role];
        }
        fleet(role).set_open(target, at);
    }
    pools_.set_open(open_.empty() ? PoolCounts{} : open_.back().pools, at);
}

void Guard::proposed(ProposalId proposal, const ScalingTarget& target, TimePoint now,
                     const PoolCounts& pools) {
    for (const Role role : all_roles) {
        if (target[role]) roles_[role].lower_since.reset();
    }
    // The oldest entry may be the published decision, so it stays.
    constexpr std::size_t max_unanswered = 256;
    if (open_.size() >= max_unanswered) open_.erase(open_.begin() + 1);
    open_.push_back({proposal, std::nullopt, now, std::nullopt, target, pools});
    sync_open(now);
}

void Guard::published(const DecisionPublished& p, TimePoint now) {
    refusal_.reset();
    const auto own = std::ranges::find(open_, std::optional{p.proposal}, &OpenDecision::proposal);
    if (own == open_.end()) return;
    for (auto earlier = own; earlier != open_.begin();) inherit(*--earlier, *own);
    own->decision = p.decision_id;
    own->since = now;
    open_.erase(open_.begin(), own);
    sync_open(now);
}

void Guard::refused(const DecisionRefused& r, TimePoint now) {
    std::erase_if(open_, [&](const OpenDecision& d) { return d.proposal == r.proposal; });
    sync_open(now);
    const bool waits = r.reason == Refusal::not_ready && !open_.empty() && open_.front().decision;
    if (waits) open_.front().asked_at = now;
    if (waits || (r.reason == Refusal::unchanged && !restrains_)) return refusal_.reset();
    note(refusal_,
         r.reason == Refusal::store       ? Reason::store_unavailable
         : r.reason == Refusal::not_ready ? Reason::fleet_not_ready
                                          : Reason::decision_refused,
         now);
}

// A decision repeats the counts of the one it supersedes for the roles that it does not name.
void Guard::inherit(const OpenDecision& from, OpenDecision& to) {
    for (const Role role : all_roles) {
        if (!to.target[role]) to.target[role] = from.target[role];
    }
}

void Guard::conclude(const OpenDecision& decision, bool applied, TimePoint at) {
    pools_.conclude(decision.pools, applied, at);
    for (const Role role : all_roles) {
        if (const auto& count = decision.target[role]; count && applied) {
            fleet(role).accept(*count, at);
        } else if (count) {
            fleet(role).reject(at);
        }
    }
}

void Guard::outcome(const DecisionOutcome& o, TimePoint now) {
    const auto own = std::ranges::find(open_, std::optional{o.decision_id}, &OpenDecision::decision);
    if (own == open_.end()) return;
    if (o.outcome == OutcomeKind::superseded && own + 1 != open_.end()) {
        inherit(*own, *(own + 1));
    } else {
        conclude(*own, o.outcome == OutcomeKind::acknowledged, now);
    }
    concluded_ = o.decision_id;
    open_.erase(own);
    sync_open(now);
}

void Guard::restored(const DecisionRestored& d, TimePoint now) {
    settle(now);
    const OpenDecision decision{std::nullopt, d.decision_id,         now - d.age,
                                std::nullopt, {d.prefill, d.decode}, d.pools};
    // A proposal that waits for the store still gets its answer.
    std::erase_if(open_, [](const OpenDecision& open) { return open.decision.has_value(); });
    if (d.state == DecisionState::published) {
        open_.insert(open_.begin(), decision);
    } else if (d.state == DecisionState::superseded && !d.prefill && !d.decode) {
        for (const Role role : all_roles) fleet(role).forget_targets(now);  // another planner has scaled
        pools_.forget_targets(now);
    } else if (std::exchange(concluded_, d.decision_id) != d.decision_id) {
        conclude(decision, d.state == DecisionState::acknowledged, now - d.age);
    }
    sync_open(now - d.age);
}

// A published decision counts as applied until the store says how it stands.
void Guard::resume(TimePoint now) {
    for (const OpenDecision& open : std::exchange(open_, {})) {
        if (open.decision) conclude(open, true, open.since);
    }
    sync_open(now);
    listed_.reset();
    settle(now);
}

}  // namespace dynaplan::plan
