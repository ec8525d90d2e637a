#include "runtime/fleet_driver.hpp"

#include <algorithm>
#include <utility>

#include "core/role_name.hpp"

namespace dynaplan::runtime {

using Kind = port::FleetOutcome::Kind;

FleetDriver::FleetDriver(Service& service, port::Fleet& fleet, Log log)
    : service_{service}, fleet_{fleet}, log_{std::move(log)} {
    const PlannerConfig& config = service_.planner().config();
    for (const PoolConfig& pool : config.pools)
        observed_.push_back(
            {pool.role, {}, {pool.gpus ? Gpus{*pool.gpus} : config.gpus(pool.role)}, pool.name});
    for (const Role role : all_roles) {
        if (config.pools.empty() && has_role(config.mode, role))
            observed_.push_back({role, {}, {config.gpus(role)}});
    }
}

bool FleetDriver::active() const {
    return !stopped_ && service_.leading() && service_.coordinator().restored();
}

port::FleetTargets FleetDriver::targets_of(std::optional<Replicas> prefill, std::optional<Replicas> decode,
                                           const PoolCounts& pools) const {
    const PerRole<std::optional<Replicas>> roles{prefill, decode};
    port::FleetTargets targets = observed_;
    for (port::FleetTarget& target : targets)
        target.replicas = target.pool.empty() ? roles[target.role] : count_of(pools, target.pool);
    return targets;
}

std::string FleetDriver::refusal() const {
    if (service_.failures.holds(service_.now())) return last_failure();
    if (refusal_.empty()) return {};
    const auto refused = fleet_.refusal(refused_targets_);
    return refused ? refused->text : "";
}

std::optional<decision::CommitResult> FleetDriver::admit(const decision::Transaction& transaction) {
    // The counts of pools are never a reason to refuse.
    const port::FleetTargets targets = targets_of(transaction.prefill, transaction.decode, {});
    const auto refused = fleet_.refusal(targets);
    if (!refused) {
        refusal_.clear();
        admitted_ = {transaction.current, observed_};
        return std::nullopt;
    }
    if (refused->text != refusal_) log_(true, "scaling is blocked: " + refused->text);
    refusal_ = refused->text;
    refused_targets_ = targets;
    return refused->not_ready ? decision::CommitResult::not_ready : decision::CommitResult::failed;
}

void FleetDriver::observe(const InventoryRead& read) {
    if (stopped_) return;
    const auto part = std::ranges::find_if(observed_, [&](const port::FleetTarget& one) {
        return one.role == read.role && one.pool == read.pool;
    });
    if (part == observed_.end()) return;
    if (read.expected && !read.missing) adopt(*part, *read.expected);
    // A tick that is due runs within this call and may still use the previous costs.
    service_.take(EventBody{read});
    part->replicas = read.expected;
    if (read.gpus) part->cost.gpus = read.gpus;
    if (read.watts) part->cost.watts = read.watts;
    if (!refusal_.empty()) refusal_ = refusal();
    reconcile();
}

// The coordinator compares the next proposal with the fleet's count, also when somebody else has set it.
// For pools, the proposal itself carries the observed counts.
void FleetDriver::adopt(const port::FleetTarget& before, Replicas desired) {
    const decision::Coordinator& decisions = service_.coordinator();
    if (!active() || applying_ || decisions.busy() || decisions.open() != nullptr) return;
    const auto count =
        before.role == Role::prefill ? &decision::StoredState::prefill : &decision::StoredState::decode;
    const bool is_pool = !before.pool.empty();
    if (!is_pool && decisions.known().*count == desired) return;
    if (before.replicas && before.replicas != desired) {
        const RoleName role{service_.planner().config().mode, before.role};
        const std::string name = is_pool ? "pool '" + before.pool + "'" : role.replicas();
        log_(true, "the fleet was scaled externally: " + name + " from " +
                       std::to_string(before.replicas->count()) + " to " + std::to_string(desired.count()) +
                       "; adopting the new count");
    }
    if (is_pool) return;
    decision::StoredState seen = decisions.known();
    seen.*count = desired;
    service_.store_seen(seen);
}

void FleetDriver::reconcile() {
    if (!active()) {  // the next leader applies whatever is open then
        ++term_;
        taken_.reset();
        admitted_ = {};
        return;
    }
    const decision::DecisionRecord* open = service_.coordinator().open();
    if (open == nullptr || applying_) return;
    if (open->decision_id != taken_) return apply(*open);
    if (unsettled_ && unsettled_->retry_at <= service_.now()) settle(open->decision_id, unsettled_->applied);
}

bool FleetDriver::exceeds_budget(const port::FleetTargets& targets) const {
    const PlannerConfig& config = service_.planner().config();
    double gpus = 0.0;
    double watts = 0.0;
    for (std::size_t i = 0; i < targets.size(); ++i) {
        const port::FleetTarget& now = observed_[i];
        const auto replicas =
            static_cast<double>(targets[i].replicas.value_or(now.replicas.value_or(Replicas{0})).count());
        const auto stated = config.pools.empty() ? std::nullopt : config.pools[i].gpus;
        gpus += replicas * static_cast<double>(stated.value_or(now.cost.gpus.value_or(Gpus{0}).count()));
        watts += replicas * static_cast<double>(now.cost.watts.value_or(0));
    }
    const bool over_gpus = config.max_gpu_budget >= 0 && gpus > static_cast<double>(config.max_gpu_budget);
    const bool over_watts = config.enable_power_awareness && config.total_gpu_power_limit &&
                            watts > static_cast<double>(*config.total_gpu_power_limit);
    return over_gpus || over_watts;
}

bool FleetDriver::raises(const port::FleetTargets& targets) const {
    for (std::size_t i = 0; i < targets.size(); ++i) {
        if (targets[i].replicas > observed_[i].replicas) return true;
    }
    return false;
}

bool FleetDriver::lowers(const port::FleetTargets& targets) const {
    for (std::size_t i = 0; i < targets.size(); ++i) {
        if (targets[i].replicas && targets[i].replicas < observed_[i].replicas) return true;
    }
    return false;
}

// The decision may be older than the pause. A paused role keeps its counts. A pinned one moves towards its
// pin, and goes below it only as far as a budget demands.
bool FleetDriver::breaks_pause(Role role, const port::FleetTargets& targets) const {
    const plan::Planner& planner = service_.planner();
    const ReplicaLimits& limits = planner.limits();
    bool changes = false;
    Replicas before{0};
    Replicas after{0};
    Replicas within_limits{0};  // of `before`
    for (std::size_t i = 0; i < targets.size(); ++i) {
        const port::FleetTarget& target = targets[i];
        if (target.role != role) continue;
        const Replicas now = observed_[i].replicas.value_or(Replicas{0});
        const auto limit = target.pool.empty() ? limits.role[role] : count_of(limits.pools, target.pool);
        changes = changes || target.replicas.value_or(now) != now;
        before = before + now;
        after = after + target.replicas.value_or(now);
        within_limits = within_limits + std::min(now, limit.value_or(now));
    }
    if (planner.config().paused[role]) return changes;
    const std::optional<Replicas>& pin = service_.pinned[role];
    if (!pin || !changes) return false;
    // Large replicas of one pool go before the smaller ones of another fit.
    const bool makes_room = !planner.config().pools.empty() && exceeds_budget(observed_);
    return after > std::max(*pin, before) || (after < std::min(*pin, within_limits) && !makes_room);
}

void FleetDriver::apply(const decision::DecisionRecord& record) {
    const DecisionId id = record.decision_id;
    port::FleetTargets targets = targets_of(record.prefill, record.decode, record.pools);
    // The load, the counts and the costs may all have changed since a previous leader decided. So its
    // decision must not remove replicas, and is checked against the budgets.
    const bool inherited = admitted_.id != id;
    const auto outdated = [this, inherited, targets]() -> std::optional<port::FleetOutcome> {
        if (inherited && lowers(targets))
            return {{Kind::failed, "it predates this leader and would remove replicas"}};
        if (breaks_pause(Role::prefill, targets) || breaks_pause(Role::decode, targets))
            return {{Kind::not_ready, "Scaling is paused."}};
        return std::nullopt;
    };
    bool costs_known = !inherited;
    for (std::size_t i = 0; i < targets.size(); ++i) {
        if (!observed_[i].replicas) return;  // the fleet has not been read yet
        costs_known = costs_known && (admitted_.fleet[i].cost.watts || !observed_[i].cost.watts);
    }
    for (std::size_t i = 0; costs_known && i < targets.size(); ++i) targets[i].cost = admitted_.fleet[i].cost;
    taken_ = id;
    unsettled_.reset();
    const auto has_count = [](const port::FleetTarget& target) {
        return !target.pool.empty() && target.replicas;
    };
    const std::size_t pools = service_.planner().config().pools.size();
    if (record.pools.size() != pools || std::cmp_not_equal(std::ranges::count_if(targets, has_count), pools))
        return finish(id, {Kind::failed, "it was made for another list of pools"});
    if (const auto dropped = outdated()) return finish(id, *dropped);
    if (!costs_known && raises(targets) && exceeds_budget(targets))
        return finish(id, {Kind::failed, "it exceeds the budget at the current cost of a replica"});
    applying_ = true;
    const auto same_term = [this, term = term_] { return active() && term == term_; };
    // The fleet is read again before each write.
    const auto may_write = [same_term, outdated] { return same_term() && !outdated(); };
    fleet_.apply({std::move(targets), may_write, removals_of(record)},
                 [this, id, same_term, outdated](const port::FleetOutcome& outcome) {
                     applying_ = false;
                     if (same_term())
                         finish(id, outcome.kind == Kind::failed ? outdated().value_or(outcome) : outcome);
                     reconcile();
                 });
}

void FleetDriver::finish(DecisionId id, const port::FleetOutcome& outcome) {
    if (outcome.kind == Kind::failed) {
        service_.failures.failed(id, outcome.text, service_.now());
    } else {
        service_.failures.end();
    }
    const bool applied = outcome.kind == Kind::applied || outcome.kind == Kind::unchanged;
    last_outcome_ =
        "decision " + std::to_string(id) + ": " + std::string{to_string(outcome.kind)} + ": " + outcome.text;
    log_(!applied, last_outcome_);
    settle(id, applied);
}

void FleetDriver::settle(DecisionId id, bool applied) {
    unsettled_.reset();
    const auto settled = [this, id, applied](const decision::Settlement& settlement) {
        if (settlement.status == decision::Settlement::Status::unavailable && taken_ == id)
            unsettled_ = Unsettled{applied, service_.now() + Service::store_retry_after};
    };
    if (applied) {
        service_.complete(id, settled);
    } else {
        service_.fail(id, settled);
    }
}

}  // namespace dynaplan::runtime
