// What the coordinator decides; coordinator.cpp has the calls and the traffic with the store.
#include <algorithm>
#include <cmath>

#include "core/assert.hpp"
#include "decision/coordinator.hpp"

namespace dynaplan::decision {
namespace {

OutcomeKind outcome_of(DecisionState state) {
    switch (state) {
        case DecisionState::acknowledged: return OutcomeKind::acknowledged;
        case DecisionState::failed: return OutcomeKind::failed;
        case DecisionState::timed_out: return OutcomeKind::timed_out;
        case DecisionState::published:
        case DecisionState::superseded: break;
    }
    return OutcomeKind::superseded;
}

template <class Records>
auto lookup(Records& records, DecisionId id) -> decltype(records.data()) {
    const auto place = std::ranges::lower_bound(records, id, {}, &DecisionRecord::decision_id);
    return place != records.end() && place->decision_id == id ? &*place : nullptr;
}

bool is_over(DecisionState state) { return state != DecisionState::published; }

}  // namespace

const DecisionRecord* Coordinator::find(DecisionId id) const { return lookup(known_.records, id); }
DecisionRecord* Coordinator::record_of(DecisionId id) { return lookup(known_.records, id); }

const DecisionRecord* Coordinator::first_after(DecisionId id) const {
    const auto& records = known_.records;
    const auto place = std::ranges::upper_bound(records, id, {}, &DecisionRecord::decision_id);
    return place != records.end() ? &*place : nullptr;
}

const DecisionRecord* Coordinator::current() const {
    return known_.current ? find(*known_.current) : nullptr;
}

const DecisionRecord* Coordinator::open() const {
    const DecisionRecord* newest = current();
    return newest && !is_over(newest->state) ? newest : nullptr;
}

// V-3: above the acknowledgement that stands too, which may be older than this store's decisions.
DecisionId Coordinator::next_id() const { return std::max(highest_, known_.acknowledged.value_or(-1)) + 1; }

std::optional<TimePoint> Coordinator::next_deadline() const {
    return restored_ ? timeout_at() : std::nullopt;
}

std::optional<TimePoint> Coordinator::timeout_at() const {
    if (config_.timeout_from != TimeoutFrom::publication) return std::nullopt;
    const DecisionRecord* pending = open();
    return pending ? std::optional{published_at_ + pending->timeout} : std::nullopt;
}

// Connectors 1.4, step 1. A role that is not given never asks for a change. After a decision that failed or
// timed out nobody knows what stands, so the same target may be proposed again (DESIGN 6).
bool Coordinator::differs(const ScaleTo& scale) const {
    if (!scale.prefill && !scale.decode && scale.pools.empty()) return false;
    const DecisionRecord* newest = current();
    if (newest && (newest->state == DecisionState::failed || newest->state == DecisionState::timed_out)) {
        return true;
    }
    // The fleet may have been changed since the last decision was applied.
    const auto changes = [](const std::optional<Replicas>& target, const std::optional<Replicas>& observed) {
        return target && observed && target != observed;
    };
    const bool may_repeat = !open() || scale.cancels;
    if (may_repeat &&
        (changes(scale.prefill, scale.observed.prefill) || changes(scale.decode, scale.observed.decode)))
        return true;
    const auto moves = [&](const PoolCount& pool) {
        return changes(pool.replicas, count_of(scale.observed_pools, pool.name));
    };
    if (may_repeat && std::ranges::any_of(scale.pools, moves)) return true;
    if (newest ? !std::ranges::is_permutation(scale.pools, newest->pools) : !scale.pools.empty()) return true;
    return (scale.prefill && scale.prefill != known_.prefill) ||
           (scale.decode && scale.decode != known_.decode);
}

bool Coordinator::has_pools() const {
    return std::ranges::any_of(known_.records, [](const DecisionRecord& r) { return !r.pools.empty(); });
}

// Connectors 1.4, steps 1 to 6.
void Coordinator::consider_publish(Work& work) {
    expire(work.now);
    if (!differs(work.proposal)) return finish_publish(Refusal::unchanged);
    const DecisionRecord* pending = open();
    bool forced = false;
    if (pending && !work.proposal.cancels) {
        if (config_.timeout_from == TimeoutFrom::publication) return finish_publish(Refusal::not_ready);
        if (!refused_since_) refused_since_ = work.now;
        if (work.now < *refused_since_ + config_.timeout) return finish_publish(Refusal::not_ready);
        forced = true;
    }
    const DecisionRecord* newest = current();
    if (newest && newest->state == DecisionState::timed_out) forced = true;

    Transaction& t = work.transaction;
    t = Transaction{};
    put_unwritten(t);
    if (pending) {
        t.put.push_back(*pending);
        t.put.back().state = DecisionState::superseded;
    }
    t.current = next_id();
    // A role that the proposal leaves alone stays as it is, which may not be as it was last decided.
    const auto unchanged = [&work](Role role, const std::optional<Replicas>& decided) {
        return decided && work.proposal.observed[role] ? work.proposal.observed[role] : decided;
    };
    t.prefill = work.proposal.prefill ? work.proposal.prefill : unchanged(Role::prefill, known_.prefill);
    t.decode = work.proposal.decode ? work.proposal.decode : unchanged(Role::decode, known_.decode);
    t.put.push_back(DecisionRecord{.decision_id = *t.current,
                                   .proposal = work.proposal.proposal,
                                   .prefill = t.prefill,
                                   .decode = t.decode,
                                   .reason = work.proposal.reason,
                                   .state = DecisionState::published,
                                   .published_wall_ms = work.wall_ms,
                                   .timeout = config_.timeout,
                                   .forced = forced,
                                   .why_json = work.why_json,
                                   .pools = work.proposal.pools});
    const auto& records = known_.records;
    if (records.size() >= records_kept) {
        t.drop_below = records[records.size() - (records_kept - 1)].decision_id;
    }
    start_commit(work);
}

void Coordinator::consider_settle(Work& work) {
    const DecisionRecord* record = find(work.id);
    if (!record) {
        // Older than what is kept: it was published once, and is over. Anything else never was.
        const DecisionId kept_from =
            known_.records.empty() ? highest_ + 1 : known_.records.front().decision_id;
        const bool forgotten = work.id >= 0 && work.id < kept_from;
        return finish_settle(forgotten ? Settlement::Status::done : Settlement::Status::never_published);
    }
    if (is_over(record->state)) return finish_settle(Settlement::Status::done);
    Transaction& t = work.transaction;
    t = Transaction{};
    put_unwritten(t);
    t.put.push_back(*record);
    t.put.back().state = work.to;
    if (work.to == DecisionState::acknowledged) t.acknowledged = work.id;
    start_commit(work);
}

void Coordinator::consider_tick(Work& work) {
    if (unwritten_.empty()) return work_.pop_front();
    work.transaction = Transaction{};
    put_unwritten(work.transaction);
    start_commit(work);
}

// The front work's transaction is in the store, and in known_.
void Coordinator::committed(const Work& work) {
    unwritten_.clear();
    switch (work.task) {
        case Task::publish: {
            const DecisionId id = *work.transaction.current;
            for (const DecisionRecord& put : work.transaction.put) {
                if (put.state == DecisionState::superseded) emit_outcome(put.decision_id, put.state);
            }
            highest_ = id;
            published_at_ = work.now;
            refused_since_.reset();
            emit(DecisionPublished{work.proposal.proposal, id});
            return work_.pop_front();
        }
        case Task::settle:
            refused_since_.reset();
            emit_outcome(work.id, work.to);
            return finish_settle(Settlement::Status::done);
        case Task::tick: return work_.pop_front();
        case Task::restore:
        case Task::refresh: break;
    }
    DYNAPLAN_ASSERT(false);
}

// The store's state becomes ours; what it changes for the core is said in events. `announce`: name the newest
// decision even when it is the one that was known.
void Coordinator::adopt(const StoredState& state, std::int64_t wall_ms, bool announce) {
    const DecisionRecord* known_newest = current();
    const auto before = known_newest ? std::optional{*known_newest} : std::nullopt;
    known_ = state;
    complete_records(known_);
    std::erase_if(unwritten_, [this](DecisionId id) {
        DecisionRecord* record = record_of(id);
        if (!record || is_over(record->state)) return true;
        record->state = DecisionState::timed_out;
        return false;
    });
    highest_ = std::max({highest_, known_.current.value_or(-1),
                         known_.records.empty() ? DecisionId{-1} : known_.records.back().decision_id});

    const DecisionRecord* after = current();
    const bool same = before && after && before->decision_id == after->decision_id;
    if (before && !is_over(before->state) && !same) {
        const DecisionRecord* how = find(before->decision_id);
        emit_outcome(before->decision_id, how ? how->state : DecisionState::superseded);
    }
    if (after) {
        if (!same || announce) published_at_ = now_ - age_of(*after, wall_ms);
        if (announce || !same || (is_over(before->state) && !is_over(after->state))) {
            const Seconds age = is_over(after->state)
                                    ? age_of(*after, wall_ms)
                                    : std::clamp(now_ - published_at_, Seconds{0.0}, after->timeout);
            emit(DecisionRestored{after->decision_id, after->prefill, after->decode, after->state, age,
                                  after->pools});
        } else if (!is_over(before->state) && is_over(after->state)) {
            emit_outcome(after->decision_id, after->state);
        }
    }
    if (!open()) refused_since_.reset();  // V-7
    expire(now_);
}

// What a foreign coordinator left out is put in, so that every rule finds one record for the newest decision
// and no older one open.
void Coordinator::complete_records(StoredState& state) const {
    auto& records = state.records;
    std::ranges::sort(records, {}, &DecisionRecord::decision_id);
    if (state.current && !lookup(records, *state.current)) {
        DecisionRecord record;
        record.decision_id = *state.current;
        record.prefill = state.prefill;
        record.decode = state.decode;
        record.timeout = config_.timeout;
        const auto place =
            std::ranges::upper_bound(records, *state.current, {}, &DecisionRecord::decision_id);
        records.insert(place, std::move(record));
    }
    for (DecisionRecord& record : records) {
        if (!is_over(record.state) && state.acknowledged && *state.acknowledged >= record.decision_id) {
            record.state = DecisionState::acknowledged;
        }
        if (!is_over(record.state) && record.decision_id != state.current) {
            record.state = DecisionState::superseded;
        }
        if (!(record.timeout.count() >= 0.0) || std::isinf(record.timeout.count())) {
            record.timeout = config_.timeout;
        }
    }
}

// DESIGN 6: the wall time of publication is the store's; a clock that was set is kept from making a decision
// younger than new or older than its time-out.
Seconds Coordinator::age_of(const DecisionRecord& record, std::int64_t wall_ms) const {
    if (!record.published_wall_ms) return Seconds{0.0};
    const Seconds age = Millis{static_cast<double>(wall_ms) - static_cast<double>(*record.published_wall_ms)};
    // The planner compares the age of an applied decision with that of its inventory.
    if (is_over(record.state)) return std::max(age, Seconds{0.0});
    return std::clamp(age, Seconds{0.0}, record.timeout);
}

void Coordinator::expire(TimePoint now) {
    const auto deadline = timeout_at();
    if (!deadline || now < *deadline) return;
    DecisionRecord* pending = record_of(*known_.current);
    pending->state = DecisionState::timed_out;
    unwritten_.push_back(pending->decision_id);
    refused_since_.reset();
    emit_outcome(pending->decision_id, DecisionState::timed_out);
}

void Coordinator::put_unwritten(Transaction& transaction) const {
    for (const DecisionId id : unwritten_) {
        if (const DecisionRecord* record = find(id)) transaction.put.push_back(*record);
    }
}

void Coordinator::emit_outcome(DecisionId id, DecisionState state) {
    emit(DecisionOutcome{id, outcome_of(state)});
}

}  // namespace dynaplan::decision
