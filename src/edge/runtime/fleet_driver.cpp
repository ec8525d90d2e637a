#include "runtime/fleet_driver.hpp"

#include <algorithm>
#include <utility>

namespace dynaplan::runtime {

using Kind = port::FleetOutcome::Kind;

FleetDriver::FleetDriver(Service& service, port::Fleet& fleet, Log log)
    : service_{service}, fleet_{fleet}, log_{std::move(log)} {
    for (const Role role : all_roles) costs_[role].gpus = service_.planner().config().gpus(role);
}

bool FleetDriver::active() const {
    return !stopped_ && service_.leading() && service_.coordinator().restored();
}

port::FleetTargets FleetDriver::managed(port::FleetTargets targets) const {
    for (const Role role : all_roles) {
        if (!has_role(service_.planner().config().mode, role)) targets[role].reset();
    }
    return targets;
}

std::optional<port::FleetRefusal> FleetDriver::refusal_of(const port::FleetTargets& targets) const {
    if (service_.now() < refuse_until_) return port::FleetRefusal{false, last_failure_};
    return fleet_.refusal(targets);
}

std::string FleetDriver::refusal() const {
    if (refusal_.empty()) return {};
    const auto refused = refusal_of(refused_targets_);
    return refused ? refused->text : "";
}

std::optional<decision::CommitResult> FleetDriver::admit(const decision::Transaction& transaction) {
    const port::FleetTargets targets = managed({transaction.prefill, transaction.decode});
    const auto refused = refusal_of(targets);
    if (!refused) {
        refusal_.clear();
        admitted_ = {transaction.current, costs_};
        return std::nullopt;
    }
    if (refused->text != refusal_) log_(true, "scaling is blocked: " + refused->text);
    refusal_ = refused->text;
    refused_targets_ = targets;
    return refused->not_ready ? decision::CommitResult::not_ready : decision::CommitResult::failed;
}

void FleetDriver::observe(const InventoryRead& read) {
    if (stopped_) return;
    if (read.expected) adopt(read.role, *read.expected);
    // A tick that is due runs within this call and may still use the previous costs.
    service_.take(EventBody{read});
    desired_[read.role] = read.expected;
    if (read.gpus) costs_[read.role].gpus = read.gpus;
    if (read.watts) costs_[read.role].watts = read.watts;
    refusal_ = refusal();
    reconcile();
}

// The coordinator compares the next proposal with the fleet's count, also when somebody else has set it.
void FleetDriver::adopt(Role role, Replicas desired) {
    const decision::Coordinator& decisions = service_.coordinator();
    if (!active() || applying_ || decisions.busy() || decisions.open() != nullptr) return;
    const auto count =
        role == Role::prefill ? &decision::StoredState::prefill : &decision::StoredState::decode;
    const std::optional<Replicas> known = decisions.known().*count;
    if (known == desired) return;
    if (const auto before = desired_[role]; before && before != desired) {
        log_(true, "the fleet was scaled externally: " + std::string{to_string(role)} + " from " +
                       std::to_string(before->count()) + " to " + std::to_string(desired.count()) +
                       "; adopting the new count");
    }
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

bool FleetDriver::grows_past_budget(const port::FleetTargets& targets) const {
    const PlannerConfig& config = service_.planner().config();
    bool grows = false;
    double gpus = 0.0;
    double watts = 0.0;
    for (const Role role : all_roles) {
        grows = grows || targets[role] > desired_[role];
        const auto replicas =
            static_cast<double>(targets[role].value_or(desired_[role].value_or(Replicas{0})).count());
        const Gpus each = costs_[role].gpus.value_or(Gpus{0});
        gpus += replicas * static_cast<double>(each.count());
        watts += replicas * static_cast<double>(costs_[role].watts.value_or(0));
    }
    const bool over_gpus = config.max_gpu_budget >= 0 && gpus > static_cast<double>(config.max_gpu_budget);
    const bool over_watts = config.enable_power_awareness && config.total_gpu_power_limit &&
                            watts > static_cast<double>(*config.total_gpu_power_limit);
    return grows && (over_gpus || over_watts);
}

bool FleetDriver::lowers(const port::FleetTargets& targets) const {
    return std::ranges::any_of(all_roles,
                               [&](Role role) { return targets[role] && targets[role] < desired_[role]; });
}

void FleetDriver::apply(const decision::DecisionRecord& record) {
    const DecisionId id = record.decision_id;
    const port::FleetTargets targets = managed({record.prefill, record.decode});
    // The load, the counts and the costs may all have changed since a previous leader decided. So its
    // decision must not remove replicas, and is checked against the budgets.
    const bool inherited = admitted_.id != id;
    const auto outdated = [this, inherited, targets] { return inherited && lowers(targets); };
    static const port::FleetOutcome dropped{Kind::failed,
                                            "it predates this leader and would remove replicas"};
    bool costs_known = !inherited;
    for (const Role role : all_roles) {
        if (!has_role(service_.planner().config().mode, role)) continue;
        if (!desired_[role]) return;  // the fleet has not been read yet
        costs_known = costs_known && (admitted_.costs[role].watts || !costs_[role].watts);
    }
    taken_ = id;
    unsettled_.reset();
    if (outdated()) return finish(id, dropped);
    if (!costs_known && grows_past_budget(targets))
        return finish(id, {Kind::failed, "it exceeds the budget at the current cost of a replica"});
    applying_ = true;
    const auto same_term = [this, term = term_] { return active() && term == term_; };
    // The fleet is read again before each write.
    const auto may_write = [same_term, outdated] { return same_term() && !outdated(); };
    fleet_.apply({targets, costs_known ? admitted_.costs : costs_, may_write, removals_of(record)},
                 [this, id, same_term, outdated](const port::FleetOutcome& outcome) {
                     applying_ = false;
                     if (same_term())
                         finish(id, outcome.kind == Kind::failed && outdated() ? dropped : outcome);
                     reconcile();
                 });
}

void FleetDriver::finish(DecisionId id, const port::FleetOutcome& outcome) {
    if (outcome.kind == Kind::failed) {
        refuse_until_ = service_.now() + backoff_;
        backoff_ = std::clamp(backoff_ * 2.0, backoff_first, backoff_max);
        last_failure_ = outcome.text;
    } else {
        backoff_ = Seconds{0.0};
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
