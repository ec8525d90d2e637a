// Leader election on a Kubernetes Lease, as a state machine without I/O or a clock. The caller sends what
// poll() returns and passes the response to answered(). At most one request is in flight.
//
// Safety rests on two rules:
// - Every update carries the resourceVersion that it is based on, so only one of two writers succeeds.
// - A leader stops 2/3 of the duration after it sent its last successful write. A standby waits the whole
//   duration after it saw that write. Each uses its own monotonic clock.
//
// The more Leases a process has, the more rarely it renews and reads each.
//
// A missing Lease may have been deleted under a leader, who gets time to create it again. That leader shows
// within seconds as the holder of other Leases: they either still exist, or its next renewal finds one
// missing and it creates them all. Only then does the wait cover a whole round of renewals.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "connector/kube/lease_group.hpp"
#include "connector/kube/lease_record.hpp"
#include "core/units.hpp"
#include "wire/kube/kube_api.hpp"

namespace dynaplan::connector {

class LeaseElection {
public:
    struct Options {
        LeaseAddress address;
        std::string identity;  // unique to this process
        Seconds duration{15.0};
        bool denied = false;      // the process started without the right to use the Lease
        bool may_extend = false;  // the duration grows with the time between renewals
        std::shared_ptr<LeaseGroup> group = std::make_shared<LeaseGroup>();  // the caller joins it
    };
    explicit LeaseElection(Options options);

    // A candidate acquires and renews the Lease. Any other process releases it and only reads it.
    void set_candidate(bool candidate);

    // Applies deadlines and returns the request that is due, if any.
    [[nodiscard]] std::optional<wire::KubeCall> poll(TimePoint now, std::int64_t wall_ms);
    // `status` is 0 without a response. `text` is the body of a success, or else the error message.
    void answered(TimePoint now, unsigned status, const std::string& text);
    [[nodiscard]] TimePoint next_poll(TimePoint now) const;

    // The leader writes this decision at once, and retries until that succeeds or its term ends.
    void publish(port::DecisionRecord record);
    [[nodiscard]] bool publishing() const { return pending_.has_value(); }
    // A decision that is already stored elsewhere. If it is the newest, the next write includes it.
    void remember(const std::optional<port::DecisionRecord>& record);
    // The newest stored decision that this process has seen. It outlives a deleted Lease.
    [[nodiscard]] const std::optional<port::DecisionRecord>& newest() const { return newest_; }

    // The leader writes these one-off schedules at once, and with each renewal of its term.
    void share_schedules(std::string text);
    // Those in the Lease as last seen.
    [[nodiscard]] std::string schedules() const { return lease_ ? lease_->schedules : ""; }

    [[nodiscard]] bool leads(TimePoint now) const { return lead_until_ && now < *lead_until_; }
    // Increases whenever leadership begins.
    [[nodiscard]] std::uint64_t term() const { return term_; }
    // Denied since the start, and no other planner is known. A later 403 never leads back here: a starting
    // API server sends it to all replicas.
    [[nodiscard]] bool runs_alone() const { return options_.denied && has_answer_; }
    // False while the Lease names this process, or a write in flight may make it so.
    [[nodiscard]] bool released() const { return !names_us() && !(request_ && request_->writes); }
    // Empty if the Lease is free or ours.
    [[nodiscard]] std::string other_holder() const { return lease_ && !names_us() ? lease_->holder : ""; }
    // Why the Lease cannot be used; empty if it can.
    [[nodiscard]] const std::string& problem() const { return problem_; }

private:
    struct Request {
        TimePoint sent_at{};
        bool writes = false;
        bool publishes = false;
        Seconds duration{};  // that a write claims
    };

    [[nodiscard]] Seconds retry_period() const;
    [[nodiscard]] Seconds period() const;
    [[nodiscard]] Seconds duration() const;
    [[nodiscard]] TimePoint due() const;
    [[nodiscard]] std::optional<TimePoint> free_at(TimePoint now) const;
    [[nodiscard]] TimePoint next_renewal(TimePoint sent_at);
    [[nodiscard]] TimePoint next_read(TimePoint now);
    [[nodiscard]] bool names_us() const { return lease_ && lease_->holder == options_.identity; }
    [[nodiscard]] bool should_write(TimePoint now) const;
    void step_down();
    void observe(TimePoint now, LeaseRecord lease);
    void observe_absence(TimePoint now);
    void written(TimePoint now, const Request& request);
    void read(TimePoint now);
    void failed(TimePoint now, std::string why);

    Options options_;
    bool candidate_ = false;
    bool has_answer_ = false;
    std::optional<LeaseRecord> lease_;  // as last seen; empty if there was none
    bool up_to_date_ = false;           // false: read before the next write
    std::optional<TimePoint> free_at_;  // when this process may take the Lease; empty until it has seen one
    std::optional<TimePoint> absent_since_;  // when it first found none
    std::shared_ptr<TimePoint> held_until_ = options_.group->track_holder();
    TimePoint renewal_slot_{};
    std::optional<TimePoint> lead_until_;  // set during a term
    std::uint64_t term_ = 0;
    TimePoint due_{};
    std::uint64_t seen_releases_ = 0;   // of the group, at the last request
    std::uint64_t seen_deletions_ = 0;  // likewise
    std::optional<Request> request_;
    std::optional<port::DecisionRecord> newest_;
    std::optional<port::DecisionRecord> pending_;
    std::string schedules_;  // to write; only while the Lease names this process
    std::string problem_;
};

}  // namespace dynaplan::connector
