// The core as everyone else uses it: events in, effects out (DESIGN 5.1).
//
// Planner keeps the engines, the inventory, the guard and the schedule, hands each due tick to its policy,
// and turns the answer into effects. Service, journal, step protocol, simulation and scenarios drive this
// face only.
//
// step() first runs every wake-up due strictly before the event, each at its own time, then takes the event;
// a TickDue event runs what is due at or before it. Events come in time order; one that is late is taken at
// the current time. An FPM costs O(1) amortised and allocates nothing once its engine is known; a tick costs
// O(engines).
//
// One thread. A copy of the state, save() and load(), continues bit for bit.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "core/config.hpp"
#include "core/effect.hpp"
#include "core/event.hpp"
#include "core/result.hpp"
#include "plan/agenda.hpp"
#include "plan/demand/demand_forecast.hpp"
#include "plan/fleet/guard.hpp"
#include "plan/fleet/tracker.hpp"
#include "plan/scaling_policy.hpp"

namespace dynaplan::plan {

// A traffic reading that came before its tick was due; of use for traffic_wait.
struct EarlyTraffic {
    TimePoint at{};
    Reading<Traffic> traffic;
    template <class Archive>
    void archive(Archive& a) {
        a(at, traffic);
    }
};

// Whether the engines of a role miss their target: one that is known not to, or all that do.
struct Breach {
    std::optional<EngineIndex> witness;  // not in breach when it was last looked at
    bool everywhere = false;
    template <class Archive>
    void archive(Archive& a) {
        a(witness, everywhere);
    }
};

class Planner {
public:
    explicit Planner(const PlannerConfig&);

    [[nodiscard]] Effects step(const Event&);

    // A restored planner goes on at `now`: ticks that fell due while nobody ran it are not made up for, and
    // the set of engines is not complete until it has settled (DESIGN 5.3). Not an event: a checkpoint has to
    // follow it.
    void resume(TimePoint now);

    // When step() has to be called at the latest; never before the first event.
    [[nodiscard]] TimePoint next_wake() const;

    [[nodiscard]] const PlannerConfig& config() const { return policy_->config(); }
    [[nodiscard]] const ScalingPolicy& policy() const { return *policy_; }
    [[nodiscard]] const Tracker& engines() const { return tracker_; }
    // What keeps which role from acting at `now`.
    [[nodiscard]] std::vector<Hold> holds(TimePoint now) const;
    // What is taken for the role's counts at `now`: the inventory's, else who runs (running()) and what was
    // published.
    [[nodiscard]] Replicas ready_at(Role, TimePoint now) const;
    [[nodiscard]] std::optional<Replicas> expected(Role role) const { return guard_.expected(role); }
    // What the last tick would have asked for if GPUs were unlimited; empty before the first one. With pools,
    // in GPUs.
    [[nodiscard]] const PerRole<std::optional<Replicas>>& without_budget() const { return without_budget_; }
    [[nodiscard]] const PerRole<Needs>& needs() const { return needs_; }
    // By pool; empty before the first tick.
    [[nodiscard]] const std::vector<PoolNeeds>& pool_needs() const { return pool_needs_; }
    [[nodiscard]] const ReplicaLimits& limits() const { return limits_; }
    [[nodiscard]] const NodesPlanned& nodes() const { return nodes_; }
    // Empty before the first tick, and if the policy cannot follow a plan of the nodes.
    [[nodiscard]] const PerRole<std::optional<NodeAsk>>& node_asks() const { return node_asks_; }
    // The configured maximum, or the lower one of a schedule that is in progress.
    [[nodiscard]] std::optional<Replicas> maximum(Role) const;
    // Measured from a published decision to the replica that is ready; empty while none was seen.
    [[nodiscard]] std::optional<Seconds> startup(Role role) const { return guard_.startup(role); }
    [[nodiscard]] std::optional<Seconds> planned_startup() const { return guard_.planned_startup(); }
    // Reports that entered the models, since the start of the state.
    [[nodiscard]] std::int64_t observed(Role role) const { return observed_[role]; }
    // What the fleet's operator said last, unless reports show that he has changed it since without a new
    // word.
    [[nodiscard]] const Inventory& inventory(Role role) const { return fleet(role).inventory(); }
    [[nodiscard]] const RoleFleet& fleet(Role role) const { return guard_.fleet(role); }
    // By the configuration or by the inventory.
    [[nodiscard]] bool paused(Role role) const { return guard_.paused(role); }
    // The counts that the pools stay at without a decision, and those that were ready at the last tick.
    [[nodiscard]] PoolCounts observed_pools() const;
    [[nodiscard]] PoolCounts ready_pools() const;
    [[nodiscard]] PoolCounts terminating_pools() const;
    // The policy counts every replica at the size of a new one. During an update, the old ones may be
    // smaller.
    struct GpuUse {
        Gpus nominal{};      // of the expected replicas, at that size
        Gpus expected{};     // of the same replicas, each at its own size
        Gpus terminating{};  // of all other replicas

        // What the policy may use beyond its budget.
        [[nodiscard]] Gpus credit() const { return nominal - expected; }
        // What the replicas would take that the policy counts as `gpus`.
        [[nodiscard]] Gpus real(Gpus gpus) const;
    };
    // Of the role, or of one of its pools.
    [[nodiscard]] GpuUse gpu_use(Role, std::optional<std::size_t> pool = {}) const;
    // The GPUs of these counts in a role's pools, and of the role's minimum. An unknown size counts as 1.
    [[nodiscard]] Gpus gpus_of(Role, const PoolCounts&) const;
    [[nodiscard]] Gpus least_gpus(Role) const;
    // The last one that was set, sorted by begin. Ticks drop the ranges that have ended.
    [[nodiscard]] const ScheduleSet& schedule() const { return schedule_; }

    // Benchmark passes and traffic before the first event.
    void bootstrap(Role role, std::span<const ForwardPass> passes) { policy_->bootstrap(role, passes); }
    void warm(std::span<const Traffic> observations) { policy_->warm(observations); }
    Result<void> use_profile(const std::optional<profile::PrefillSweep>& prefill,
                             const std::optional<profile::DecodeSweep>& decode) {
        return policy_->use_profile(prefill, decode);
    }

    // Studies that study_wanted asked for: what to hand to plan::study(), and its result, before the event.
    [[nodiscard]] std::string study_state(Series s) { return policy_->demand().state_of(s); }
    bool hand_in_study(Series s, std::string_view from, std::string result) {
        return policy_->demand().hand_in(s, from, std::move(result));
    }

    // The whole state with the configuration in force, as versioned plain bytes.
    [[nodiscard]] std::string save();
    [[nodiscard]] static Result<Planner> load(std::string_view state);
    // The checkpoint's section `fleet`.
    template <class Archive>
    void archive(Archive& a) {
        a(tracker_, guard_, agenda_, unmeasured_arrivals_);
        archive_progress(a);
    }

private:
    friend class StoredState;  // reads and writes checkpoints

    Planner(const PlannerConfig&, bool pipeline);

    void start(TimePoint at);
    void run_due(TimePoint limit, bool inclusive);
    void run(const Agenda::Due&, TimePoint now, const Reading<Traffic>&);
    void announce_wake(TimePoint now);
    void emit(TimePoint at, EffectBody body) { effects_.push_back(Effect{at, std::move(body)}); }

    void take(const EngineJoined&);
    void take(const EngineLeft&);
    void take(const FpmArrived&);
    void take(const InventoryRead&);
    void take(const TrafficObserved&);
    void take(const TickDue&);
    void take(const DecisionOutcome&);
    void take(const DecisionPublished&);
    void take(const DecisionRefused&);
    void take(const DecisionRestored&);
    void take(const ConfigChanged&);
    void take(const BusChanged&);
    void take(const LeaderChanged&);
    void take(const DiscoveryChanged&);
    void take(const SeriesStudied&);
    void take(const ForecastWarmed&);
    void take(const LatencyObserved&);
    void take(const UnservedObserved&);
    void take(const ScheduleSet&);
    void take(const ReplicaLimits&);
    void take(const LoadForgotten&);
    void take(const BatchReported&);
    void take(const NodesPlanned&);

    void note_breach(Role, const EngineObservation&);
    void forget(Role, EngineIndex);
    void refresh_capabilities();
    [[nodiscard]] Replicas running(Role, TimePoint now) const;
    [[nodiscard]] Replicas ready(Role role) const { return ready_at(role, now_); }
    WorkerCounts counts();
    void count_before_outage();
    void want_studies(TimePoint now);
    void want_last_traffic(TimePoint now);
    void propose(const TickResult&, DiagnosticsReport&);
    [[nodiscard]] RolePlan plan_of(Role, const Restraint&) const;
    [[nodiscard]] std::optional<ScheduleResult> scheduled_maximum(Role) const;
    void record_limits(const PerRole<RolePlan>&, TickResult&);
    void write_off_at_limits(const PerRole<RolePlan>&, TickResult&);
    void report(const Agenda::Due&, DiagnosticsReport);
    [[nodiscard]] bool at_zero() const;
    void assign_pool(Role, EngineIndex, const std::string& worker_id);
    void assign_pools();
    [[nodiscard]] Gpus pool_gpus(std::size_t pool) const;
    [[nodiscard]] std::vector<PoolFacts> look_at_pools(TickInput&);
    [[nodiscard]] std::vector<ObstacleResult> obstacles_of(Role) const;

    template <class Archive>
    void archive_progress(Archive& a) {
        a(early_, started_, now_, announced_, next_proposal_, breach_, observed_, repeated_, outliers_,
          ignored_, traffic_wanted_);
    }

    std::unique_ptr<ScalingPolicy> policy_;
    Tracker tracker_;
    Guard guard_;
    Agenda agenda_;
    ScheduleSet schedule_;  // has its own checkpoint section
    ReplicaLimits limits_;  // likewise, as the next one
    NodesPlanned nodes_;
    PerRole<std::optional<NodeAsk>> node_asks_;  // in the same section
    bool unmeasured_arrivals_ = false;           // in the last traffic reading
    std::optional<EarlyTraffic> early_;
    bool started_ = false;
    TimePoint now_{};
    TimePoint announced_ = Agenda::never;  // the wake-up that was last asked for
    ProposalId next_proposal_ = 0;
    PerRole<Breach> breach_;
    PerRole<std::int64_t> observed_;
    std::int64_t repeated_ = 0;
    std::int64_t outliers_ = 0;
    std::int64_t ignored_ = 0;                 // of a role that the mode does not have
    std::optional<TimePoint> traffic_wanted_;  // load scaling alone: when it was last asked for
    bool pipeline_ = false;                    // follows from the configuration
    // These follow from the pools' members.
    PerRole<std::vector<PoolIndex>> pool_of_;  // by engine
    PerRole<Replicas> in_two_pools_;
    bool pools_changed_ = false;
    // Told, never read by a step: a state that is loaded begins without it.
    PerRole<std::optional<Replicas>> without_budget_;
    PerRole<Needs> needs_;
    std::vector<PoolNeeds> pool_needs_;

    std::vector<Hold> policy_holds_;  // of the last tick
    Effects effects_;
    std::size_t saved_bytes_ = 0;  // of the last save(): room for the next one
};

}  // namespace dynaplan::plan
