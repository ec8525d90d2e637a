// Holds a role back while an earlier change of its count is not through (cases A14, A15).
//
// Each role's RoleFleet says which replicas are starting or draining. Until they have, or until their
// deadline, growth is held and only replicas that have not started may be taken back. Lost replicas and
// rolling updates do not hold growth. An unacknowledged decision freezes everything; the coordinator ends
// that. While the set of engines is not complete (after a start, a take-over, the end of a bus outage, or
// when a ready worker does not report) nothing shrinks.
//
// Under preset dynamo there is no restraint, and what is expected is what the inventory says.
#pragma once

#include <optional>
#include <vector>

#include "core/archive.hpp"
#include "core/config.hpp"
#include "core/effect.hpp"
#include "core/event.hpp"
#include "core/tick.hpp"
#include "plan/fleet/pool_fleets.hpp"
#include "plan/fleet/recent_peak.hpp"
#include "plan/fleet/role_fleet.hpp"

namespace dynaplan::plan {

// The decision that is not acknowledged yet.
struct OpenDecision {
    std::optional<ProposalId> proposal;
    std::optional<DecisionId> decision;
    TimePoint since{};
    std::optional<TimePoint> asked_at{};  // last, whether something else may be proposed; it still waited
    ScalingTarget target{};
    PoolCounts pools{};
    template <class Archive>
    void archive(Archive& a) {
        a(proposal, decision, since, asked_at, target.prefill, target.decode);
        if (Archive::reading || !pools.empty()) a.added(pools);
    }
};

// How a role's ready count has moved, and what classic/patience has noted against a scale-down.
struct RoleHistory {
    Replicas ready{};
    std::optional<TimePoint> grown_at;    // the ready count
    std::optional<TimePoint> changed_at;  // either way
    std::optional<TimePoint> lower_since;
    // When the ready count changed, or the survivors of a scale-down last had no room, and no ample room.
    std::optional<TimePoint> no_room_at;
    std::optional<TimePoint> not_ample_at;
};

class Guard {
public:
    explicit Guard(const PlannerConfig&);
    void reconfigure(const PlannerConfig&, TimePoint now);

    // After a load, before the first event: what the store still has open it tells.
    void resume(TimePoint now);
    // The set of engines is not complete from now on, for engine_silent.
    void settle(TimePoint now);
    void bus(bool connected, TimePoint now);
    void leader(bool leading, TimePoint now);
    void discovery(bool complete, TimePoint now);
    // What the last inventory says. It adds to the pause of the configuration.
    void pause_fleet(bool paused, TimePoint now);
    [[nodiscard]] bool paused(Role role) const { return paused_[role] || fleet_paused_; }
    // Discovery has told of all who run.
    [[nodiscard]] bool listed() const { return listed_ == true; }
    // It has not answered yet: nobody can be heard.
    [[nodiscard]] bool unlisted() const { return listed_ == false; }

    // What the ready count and the inventory say now; call before expected() and restraint() of a tick.
    // Returns true if ordered replicas have become ready, even if others may still run unheard.
    bool look(Role, const WorkerCensus&, TimePoint now);
    [[nodiscard]] RoleHistory& history(Role role) { return roles_[role]; }
    [[nodiscard]] const RoleHistory& history(Role role) const { return roles_[role]; }
    [[nodiscard]] RoleFleet& fleet(Role role) { return roles_[role].fleet; }
    [[nodiscard]] const RoleFleet& fleet(Role role) const { return roles_[role].fleet; }
    [[nodiscard]] PoolFleets& pools() { return pools_; }
    [[nodiscard]] const PoolFleets& pools() const { return pools_; }
    // False while more replicas may run than the planner can see.
    [[nodiscard]] bool counted(Role, TimePoint now) const;
    // The count that the role stays at without a decision. Empty if it is not known.
    [[nodiscard]] std::optional<Replicas> observed(Role, TimePoint now) const;
    [[nodiscard]] std::optional<Replicas> expected(Role) const;
    [[nodiscard]] Restraint restraint(Role, TimePoint now) const;
    void await_counts(Restraint&, TimePoint now) const;  // freezes a role until every role is heard
    // A refused change is tried again at `next_tick`.
    [[nodiscard]] std::vector<Hold> holds(TimePoint now, std::optional<TimePoint> next_tick = {}) const;

    // What the tick asked for, and what it decided.
    void asked(const TickResult&);
    // Records the budget that kept the role from changing, if any.
    void limited(Role role, std::optional<Reason> by, TimePoint now) { note(roles_[role].limit, by, now); }
    void proposed(ProposalId, const ScalingTarget&, TimePoint now, const PoolCounts& = {});
    void published(const DecisionPublished&, TimePoint now);
    void refused(const DecisionRefused&, TimePoint now);
    void outcome(const DecisionOutcome&, TimePoint now);
    void restored(const DecisionRestored&, TimePoint now);

    [[nodiscard]] bool leading() const { return leading_; }

    template <class Archive>
    void archive(Archive& a) {
        a(roles_, open_, concluded_, settled_at_, connected_, leading_, refusal_, leader_since_, bus_since_,
          listed_, unlisted_since_);
        if (Archive::reading || !pools_.empty() || fleet_paused_) a.added(pools_);
        if (Archive::reading || fleet_paused_) a.added(fleet_paused_);
    }
    void read_version_1(StateReader&);
    void read_inventory_version_1(StateReader&);

    // Measured start-up time of the role.
    [[nodiscard]] std::optional<Seconds> startup(Role role) const { return fleet(role).startup().measured(); }
    // The start-up time that the policy plans with, for the slowest role. Empty until one has been measured.
    [[nodiscard]] std::optional<Seconds> planned_startup() const;
    // How long before a scheduled range its replicas must be ordered.
    [[nodiscard]] Seconds schedule_startup() const;

private:
    using Cause = std::optional<std::pair<Reason, TimePoint>>;  // of a hold, and since when
    struct RoleState : RoleHistory {
        RoleFleet fleet;
        std::optional<TimePoint> missing_since;  // a ready worker does not report
        WorkerCensus workers;
        Cause limit;
        bool looked = false;
        TimePoint paused_at{};
        bool wants_growth = false;  // as the last tick asked
        template <class Archive>
        void archive(Archive& a) {
            a(fleet, ready, missing_since, workers, limit, looked, grown_at, changed_at, paused_at,
              Dropped<std::int64_t>{}, lower_since, wants_growth, no_room_at, not_ample_at,
              Dropped<RecentPeak>{});
        }
    };
    [[nodiscard]] bool settling(TimePoint now) const { return now - settled_at_ < engine_silent_; }
    // The ready count is that of the engines heard so far, while more may be there.
    [[nodiscard]] bool ready_unknown(const Inventory& inventory, TimePoint now) const {
        return restrains_ && (!connected_ || unlisted() || settling(now)) && !inventory.ready;
    }
    [[nodiscard]] Seconds drain_time(const RoleState&) const;
    static void note(Cause&, std::optional<Reason>, TimePoint now);
    static void inherit(const OpenDecision& from, OpenDecision& to);
    void conclude(const OpenDecision&, bool applied, TimePoint at);
    void sync_open(TimePoint at);

    Mode mode_;
    bool classic_;
    bool restrains_;  // not under preset dynamo
    Seconds engine_silent_;
    Seconds averages_window_;
    PerRole<bool> paused_;
    bool fleet_paused_ = false;
    Seconds startup_time_{};
    PerRole<RoleState> roles_;  // with pools, their sums
    PoolFleets pools_;
    std::vector<OpenDecision> open_;       // oldest first
    std::optional<DecisionId> concluded_;  // the last decision whose outcome was applied
    TimePoint settled_at_{};
    bool connected_ = true;
    bool leading_ = true;
    Cause refusal_;  // of the last proposal
    TimePoint leader_since_{};
    TimePoint bus_since_{};
    std::optional<bool> listed_;  // by discovery; empty: there is none, and only reports show who runs
    TimePoint unlisted_since_{};
};

}  // namespace dynaplan::plan
