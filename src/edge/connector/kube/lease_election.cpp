#include "connector/kube/lease_election.hpp"

#include <algorithm>
#include <utility>

#include "connector/kube/lease_history.hpp"
#include "core/assert.hpp"
#include "net/http/http_status.hpp"

namespace dynaplan::connector {

namespace {

constexpr double leading_share = 2.0 / 3.0;  // of the duration
// For a leader to find that its Leases were deleted, and for this process to see them return.
constexpr Seconds peer_search_time{5.0};

}  // namespace

LeaseElection::LeaseElection(Options options) : options_{std::move(options)} {}

Seconds LeaseElection::retry_period() const { return std::min(Seconds{1.0}, options_.duration / 5); }

// Between renewals, and at most between reads. A takeover needs at most the duration plus one period.
Seconds LeaseElection::period() const {
    const Seconds round = std::max(options_.group->round(), retry_period());
    return options_.may_extend ? round : std::min(round, options_.duration / 5);
}

// An extension leaves a leader the same time to retry a renewal as it has with one Lease.
Seconds LeaseElection::duration() const {
    if (!options_.may_extend) return options_.duration;
    return options_.duration + (period() - retry_period()) / leading_share;
}

TimePoint LeaseElection::due() const {
    const bool may_be_free =
        candidate_ && !other_holder().empty() && seen_releases_ != options_.group->releases();
    const bool may_be_deleted = lead_until_ && seen_deletions_ != options_.group->deletions();
    return may_be_free || may_be_deleted ? TimePoint{} : due_;
}

std::optional<TimePoint> LeaseElection::free_at(TimePoint now) const {
    if (free_at_ || !absent_since_) return free_at_;
    const Seconds renewal_time = period() + retry_period();
    // With a given duration, the renewals are not evenly spaced.
    const bool alone = options_.may_extend && !options_.group->has_peer(now);
    return *absent_since_ + (alone ? std::min(renewal_time, peer_search_time) : renewal_time);
}

void LeaseElection::set_candidate(bool candidate) {
    if (std::exchange(candidate_, candidate) == candidate) return;
    if (!candidate) step_down();
    due_ = {};
}

void LeaseElection::step_down() {
    lead_until_.reset();
    pending_.reset();
}

bool LeaseElection::should_write(TimePoint now) const {
    if (!up_to_date_) return false;
    if (names_us() || leads(now)) return true;
    // Overwriting an unreadable decision could reuse its id.
    const bool readable = !lease_ || lease_->decision_problem.empty();
    const std::optional<TimePoint> free = free_at(now);
    return candidate_ && readable && free && now >= *free;
}

std::optional<wire::KubeCall> LeaseElection::poll(TimePoint now, std::int64_t wall_ms) {
    if (!leads(now)) step_down();
    // The wait for a new Lease can end early, when the other planner is gone.
    const bool may_create = !free_at_ && should_write(now);
    if (request_ || (now < due() && !may_create)) return std::nullopt;
    seen_deletions_ = options_.group->deletions();
    seen_releases_ = options_.group->releases();
    request_ = Request{now, should_write(now), publishing(), duration()};
    if (!request_->writes) return get_lease(options_.address);
    // A shorter duration binds the leader even if the response is lost.
    if (lead_until_) lead_until_ = std::min(*lead_until_, now + duration() * leading_share);
    const LeaseClaim claim{candidate_ ? options_.identity : "", duration(), wall_ms,
                           pending_ ? pending_ : newest_, schedules_};
    std::string body = lease_json(options_.address, lease_.value_or(LeaseRecord{}), claim);
    // An update also creates a missing Lease and then needs both verbs, so it proves that the denial is over.
    if (lease_ || options_.denied) return update_lease(options_.address, std::move(body));
    return create_lease(options_.address, std::move(body));
}

TimePoint LeaseElection::next_poll(TimePoint now) const {
    TimePoint next = now + retry_period();
    if (!request_) next = std::min(next, due());
    if (lead_until_) next = std::min(next, *lead_until_);
    return std::max(next, now);
}

void LeaseElection::answered(TimePoint now, unsigned status, const std::string& text) {
    DYNAPLAN_ASSERT(request_.has_value());
    const Request request = request_.value_or(Request{});
    request_.reset();
    has_answer_ = true;
    if (!leads(now)) step_down();
    if (status == net::http_status::not_found && !request.writes) {
        observe_absence(now);
        return read(now);
    }
    if (status == net::http_status::conflict && request.writes) {
        up_to_date_ = false;
        due_ = now;
        return;
    }
    if (status / 100 != 2) return failed(now, text);
    auto lease = parse_lease(text);
    if (!lease) return failed(now, lease.error().message);
    observe(now, std::move(*lease));
    if (request.writes) return written(now, request);
    read(now);
}

void LeaseElection::observe(TimePoint now, LeaseRecord lease) {
    if (lease.holder.empty()) {
        free_at_ = now;
        if (!other_holder().empty()) options_.group->note_release();
    } else if (!lease_ || lease_->holder != lease.holder || lease_->renew_time != lease.renew_time ||
               lease_->duration != lease.duration) {
        free_at_ = now + lease.duration.value_or(duration());
    }
    remember(lease.decision);
    lease_ = std::move(lease);
    *held_until_ = other_holder().empty() ? TimePoint{} : free_at_.value_or(now);
    up_to_date_ = true;
    if (!names_us()) {
        step_down();
        schedules_.clear();
    }
    if (!other_holder().empty()) options_.denied = false;
}

// The holder of a deleted Lease still leads and creates it again. Even a process that has never seen the
// Lease leaves time for that.
void LeaseElection::observe_absence(TimePoint now) {
    const Seconds renewal_time = period() + retry_period();
    if (lease_) {
        free_at_ = now + std::max(lease_->duration.value_or(duration()), renewal_time);
        if (leads(now)) options_.group->note_deletion(now);
    } else if (!absent_since_) {
        absent_since_ = now;
    }
    lease_.reset();
    up_to_date_ = true;
}

void LeaseElection::written(TimePoint now, const Request& request) {
    options_.denied = false;
    problem_.clear();
    if (candidate_ && names_us()) {
        if (!lead_until_) ++term_;
        lead_until_ = request.sent_at + request.duration * leading_share;
    }
    if (request.publishes) pending_.reset();
    const bool must_release = !candidate_ && names_us();
    due_ = publishing() || must_release ? now : next_renewal(request.sent_at);
}

// A write out of turn, such as a decision, keeps the slot, so that the group's renewals stay evenly spaced.
TimePoint LeaseElection::next_renewal(TimePoint sent_at) {
    const TimePoint latest = sent_at + period();
    if (!options_.may_extend || !lead_until_) return latest;
    if (renewal_slot_ <= sent_at)
        renewal_slot_ = options_.group->reserve_renewal(sent_at + retry_period(), latest);
    return std::min(renewal_slot_, latest);
}

void LeaseElection::read(TimePoint now) {
    if (should_write(now)) {
        due_ = now;  // a problem stands until the write succeeds
        return;
    }
    problem_ = lease_ ? lease_->decision_problem : "";
    due_ = next_read(now);
}

TimePoint LeaseElection::next_read(TimePoint now) {
    TimePoint latest = now + period();
    if (const std::optional<TimePoint> free = free_at(now); free && *free > now) {
        // A takeover that rests on an old read would mostly fail.
        const TimePoint last_read = *free - retry_period();
        latest = std::min(latest, last_read > now ? last_read : *free);
    }
    if (!candidate_ || other_holder().empty()) return latest;
    return options_.group->reserve_read(now + retry_period(), latest);
}

void LeaseElection::failed(TimePoint now, std::string why) {
    problem_ = std::move(why);
    up_to_date_ = false;
    due_ = now + (options_.denied ? std::max(options_.duration / 3, period()) : retry_period());
}

void LeaseElection::publish(port::DecisionRecord record) {
    DYNAPLAN_ASSERT(lead_until_.has_value() && !publishing());
    pending_ = std::move(record);
    due_ = {};
}

void LeaseElection::share_schedules(std::string text) {
    if (lead_until_ && std::exchange(schedules_, std::move(text)) != schedules_) due_ = {};
}

void LeaseElection::remember(const std::optional<port::DecisionRecord>& record) {
    if (record && is_newer(*record, newest_)) newest_ = record;
}

}  // namespace dynaplan::connector
