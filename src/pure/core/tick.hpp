// The reference's own contract (specification, core semantics 1 and 3): what one tick is given and what it
// answers.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "core/effect.hpp"
#include "core/engine.hpp"
#include "core/event.hpp"
#include "core/fpm.hpp"
#include "core/reading.hpp"
#include "core/reasons.hpp"
#include "core/role.hpp"
#include "core/traffic.hpp"
#include "core/units.hpp"

namespace dynaplan {

struct ScheduledTick {
    TimePoint at{};
    bool run_load = false;
    bool run_throughput = false;
    bool need_traffic = false;
    Seconds traffic_duration{0.0};
    bool need_worker_states = true;
    bool need_fpm = false;
    template <class Archive>
    void archive(Archive& a) {
        a(at, run_load, run_throughput, need_traffic, traffic_duration, need_worker_states, need_fpm);
    }
};

struct WorkerCounts {
    PerRole<std::optional<Replicas>> ready;
    PerRole<std::optional<Replicas>> expected;
};

// The newest report of one engine as a tick sees it. Lists of these keep the order in which engines first
// appeared.
struct EngineObservation {
    EngineIndex engine{};  // dense, per role; the model layer keeps its per-engine state under it
    WorkerIndex worker{};  // interned worker_id: ranks of one worker share it
    std::int64_t dp_rank = 0;
    ForwardPass pass;
    TimePoint heard_at{};  // arrival of the newest report
    TimePoint
        advanced_at{};  // arrival of the newest report of a real pass (wall_time > 0), or of the first report
    Capabilities capabilities;  // the engine's own, where it has them
};

struct FpmSnapshot {
    std::span<const EngineObservation> prefill;
    std::span<const EngineObservation> decode;  // agg engines report here
    [[nodiscard]] std::span<const EngineObservation> operator[](Role r) const {
        return r == Role::prefill ? prefill : decode;
    }
};

// What the survivors of a scale-down would have left, as the load pass of one tick judges it.
enum class Room : std::uint8_t {
    none,    // they would miss a target or a threshold: no shrinking
    enough,  // they would carry what there is
    ample,   // they would carry a quarter more as well
};

// What keeps a role from following a proposal, as the planner's guard sees it at this tick. The rules apply
// it in the `guard` stage of the last clamp; empty under the reference's contract.
struct Restraint {
    std::optional<Reason> closed;  // no growth beyond the standing target: an earlier change is not through
    bool frozen = false;           // not even minimum or floor: a decision is not acknowledged yet
    std::optional<TimePoint> lower_since;  // load only: since when every load tick asked for less
    std::optional<Reason> shrink_blocked;  // engines are missing: their load is not known
    // The ready count is what has been heard, while more may be there: it says nothing about the minimum.
    bool ready_unknown = false;
    // Load scaling alone waits: what survivors would carry, or what the last growth does, cannot be seen yet.
    std::optional<Reason> load_shrink_blocked;
    std::optional<Reason> load_growth_blocked;
    std::optional<Replicas>
        growth_at_least;  // while settling, a growing target is at least this, plus the step
    // A fleet that has fallen silent as a whole is not set to less than it was known to be.
    std::optional<Replicas> minimum_at_least;
    std::optional<TimePoint> since;
    std::optional<TimePoint> deadline;
    // Desired replicas that count against the budget, but not as capacity.
    Replicas lost{};          // were ready before
    Replicas overdue{};       // did not start before their deadline, or cannot start
    Replicas unready_kept{};  // not ready, and a lower count removes a serving replica before them
    Replicas blocked{};       // of the overdue ones, those that cannot start
    Replicas updating{};      // count as starting, because a rolling update has taken them away
    Replicas may_serve{};     // should have started, and only their reports could show that they have
    // As in InventoryRead.
    Replicas disrupted{};
    Replicas min_replicas{};
    Replicas min_available{};
    std::optional<Replicas> scheduled_maximum{};  // between the configured minimum and maximum
};

// What the planner knows of one pool's replicas at a tick.
struct PoolFacts {
    Replicas desired{};
    Replicas ready{};
    Replicas lost{};          // were ready before
    Replicas overdue{};       // by the pool's own start-up times, or not schedulable
    Replicas workers{};       // that have reported
    Replicas unready_kept{};  // as in Restraint
    Replicas terminating{};
    Replicas disrupted{};
    Replicas min_replicas{};
    Replicas min_available{};
    bool rolling = false;
    bool may_come = false;           // the overdue ones are merely late
    std::optional<Seconds> startup;  // measured
    std::optional<Gpus> gpus;        // per replica
    std::optional<std::int64_t> watts;
    std::optional<Replicas> granted{};  // as in ReplicaLimits
};

struct TickInput {
    TimePoint now{};
    std::optional<Reading<Traffic>> traffic;  // empty: nothing was asked for
    bool unmeasured_arrivals = false;         // requests arrive, and their lengths are unknown
    std::optional<WorkerCounts> worker_counts;
    std::optional<FpmSnapshot> fpm;
    PerRole<Restraint> restraint;
    std::optional<Seconds> startup;  // measured, the longest of the mode's roles
    Seconds startup_expected{0.0};   // of capacity that is ordered now; likewise
    PerRole<std::optional<double>>
        ranks;  // engines of a replica, its data-parallel ranks; empty: none is known
    const ScheduleSet* schedule = nullptr;  // sorted by begin, without ranges that have ended
    std::span<const PoolFacts> pools;       // in the order of the configuration
    PerRole<Replicas> without_pool;         // running workers that no pool accounts for
    PerRole<Gpus> gpu_credit;               // by which old replicas are smaller than the policy counts them
    PerRole<NodeTerms> nodes;
};

using ScalingTarget = PerRole<std::optional<Replicas>>;  // empty: no opinion

// What a role's load needs, with its schedules. Empty: unknown, so all that the role asks for.
struct Needs {
    std::optional<Replicas> present;
    std::optional<Replicas> forecast;  // with the margin, and without floors and trials
    Replicas replacements{};           // the part of both that stands in for unavailable replicas
    double lasting_share = 1.0;        // of `present`; only that may take replicas which another model needs
};

// The replicas that a pool would get if its own limit did not bind, and the parts of them as in Needs.
struct PoolNeeds {
    Replicas wanted{};
    Replicas present{};
    Replicas forecast{};
};

struct TickResult : TickFindings {
    std::optional<ScalingTarget> scale_to;
    PoolCounts pools;                        // of scale_to
    Reason reason = Reason::no_change;       // of scale_to
    bool cancels = false;                    // scale_to takes back capacity that is still pending
    PerRole<std::optional<Replicas>> asked;  // what each role would get if nothing restrained it
    // What each would get if GPUs were unlimited, everything else as it is.
    PerRole<std::optional<Replicas>> without_budget;
    PerRole<Needs> needs;                       // in the same unit
    std::vector<PoolNeeds> pool_needs;          // in the order of the configuration
    PerRole<std::optional<NodeAsk>> node_asks;  // empty with a choice of pools
    PerRole<std::optional<Room>> room;          // empty: the load pass did not run, or knows nothing
    // Pipeline policy only. Engines are positions in the FPM snapshot; the planner adds their names.
    PerRole<std::optional<std::size_t>> hot_engine;
    PerRole<std::optional<std::size_t>> slow_engine;
    std::vector<Hold> holds;  // in addition to those of the guard
    std::optional<Seconds> scale_down_window;
    ScheduledTick next_tick;
};

}  // namespace dynaplan
