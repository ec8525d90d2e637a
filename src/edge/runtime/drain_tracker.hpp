// Chooses the workers that a scale-down removes, and tracks them until they have drained. It does not
// influence replica counts, so it is outside the core and the journal.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "plan/planner.hpp"
#include "port/bus_counts.hpp"
#include "runtime/removals.hpp"

namespace dynaplan::runtime {

struct DrainStatus {
    std::string worker_id;
    Role role{};
    DecisionId decision_id{};
    std::optional<std::int64_t> running{};  // requests on all ranks; empty: unknown
    std::optional<std::int64_t> queued{};
    bool drained = false;
};

// Those that are stuck, and then the least loaded.
struct WorkerRanking {
    std::vector<std::string> ids;
    std::size_t stuck = 0;
    std::vector<std::string> named;  // by the latest decision, also if they have left
};

class DrainTracker {
public:
    // An engine also sends empty heartbeats during a long pass. They mean idle only after this time.
    static constexpr Seconds idle_after{5.0};
    // How long entries stay visible after their role has reached its target.
    static constexpr Seconds retention{60.0};

    DrainTracker(const plan::Planner& planner, const port::BusCounts& source)
        : planner_{planner}, source_{source} {}

    // Call after the planner has taken the event.
    void observe(const Event& event) {
        const auto* report = std::get_if<FpmArrived>(&event.body);
        if (report == nullptr) return observe_discovery(event.body, event.at);
        if (report->totals || active()) observe_report(*report, event.at);
    }
    // Workers that already drain come first, then those that are stuck, then the least loaded.
    [[nodiscard]] Removals choose(const ScaleTo&, TimePoint now) const;
    [[nodiscard]] WorkerRanking ranking(Role, TimePoint now) const;
    // Call regularly, and when the newest decision (null: none) may have changed.
    void follow(const decision::DecisionRecord*, TimePoint now, std::int64_t wall_ms);
    [[nodiscard]] std::vector<DrainStatus> status(TimePoint now) const;

private:
    struct Rank {
        std::optional<TimePoint> heard_at{};  // since the worker was named
        std::optional<TimePoint> empty_since{};
        std::int64_t counter = -1;
        Seconds last_pass{0.0};
        std::optional<std::int64_t> running{};
        std::int64_t queued = 0;
        void read_pass(const ForwardPass&);
        void read(const FpmArrived&, TimePoint now, Seconds silent_after);
    };
    struct Entry {
        DecisionId decision_id{};
        std::map<std::int64_t, Rank> ranks{};
        bool left = false;
        TimePoint gone_at{};  // after it left: until then, it may still report unfinished requests
        bool acknowledged = false;
        std::optional<TimePoint> expires_at{};  // empty while the decision is open
    };
    struct RoleState {
        // The ranks that discovery lists for each worker, with the running requests of the last scrape.
        std::map<std::string, std::map<std::int64_t, std::optional<std::int64_t>>> listed;
        std::map<std::string, std::string> pool_of;  // by worker, as its first engine_joined said
        std::map<std::string, Entry> entries;
        std::optional<Replicas> target;
        std::optional<TimePoint> reached_at;
    };
    struct Candidate;

    [[nodiscard]] bool active() const {
        return !roles_.prefill.entries.empty() || !roles_.decode.entries.empty();
    }
    [[nodiscard]] Seconds silent_after() const { return planner_.config().policy.engine_silent; }
    [[nodiscard]] std::vector<Candidate> candidates(Role, TimePoint now) const;
    [[nodiscard]] bool has_reached_target(Role, TimePoint now) const;
    [[nodiscard]] Entry new_entry(Role, const std::string& worker_id) const;
    [[nodiscard]] bool is_gone(const std::string& worker_id, const Entry&, TimePoint now) const;
    void observe_discovery(const EventBody&, TimePoint now);
    void observe_report(const FpmArrived&, TimePoint now);
    void adopt(const decision::DecisionRecord&, TimePoint now);
    void close(const decision::DecisionRecord&, TimePoint at);
    void expire(Role, TimePoint now);

    const plan::Planner& planner_;
    const port::BusCounts& source_;
    PerRole<RoleState> roles_;
    bool listing_complete_ = false;
    std::optional<DecisionId> decision_id_;
    PoolCounts pools_;  // of that decision
    DecisionState state_ = DecisionState::published;
    TimePoint next_expiry_check_{};
};

}  // namespace dynaplan::runtime
