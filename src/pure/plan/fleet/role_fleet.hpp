// The replicas of one role: desired, ready, starting and lost, reconciled from observations at each tick.
//
// The desired count is, in this order: the target of an unacknowledged decision, an acknowledged target that
// the inventory has not caught up with, and the inventory's expected count. Without an inventory, the
// acknowledged target stands until the running workers have contradicted it for a whole deadline.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/event.hpp"
#include "plan/fleet/recent_peak.hpp"
#include "plan/fleet/startup_meter.hpp"

namespace dynaplan::plan {

// What the scheduler or the cluster last reported for a role.
struct Inventory {
    std::optional<Replicas> ready;
    std::optional<Replicas> expected;
    bool rolling = false;
    TimePoint at{};
    std::optional<Replicas> unready_removed_first{};
    Replicas terminating{};
    // Only the default policy keeps these.
    struct Constraints {
        Replicas unschedulable{};
        Replicas disrupted{};
        std::string obstacle{};
        Replicas min_replicas{};
        Replicas min_available{};
        bool operator==(const Constraints&) const = default;
        template <class Archive>
        void archive(Archive& a) {
            a(unschedulable, disrupted, obstacle, min_replicas, min_available);
        }
    } constraints{};
    struct Workload {
        std::optional<TimePoint> missing_since{};
        std::optional<Gpus> expected_gpus{};
        std::optional<Gpus> terminating_gpus{};
        bool operator==(const Workload&) const = default;
        template <class Archive>
        void archive(Archive& a) {
            a(missing_since, expected_gpus, terminating_gpus);
        }
    } workload{};
    template <class Archive>
    void archive(Archive& a) {
        a(ready, expected, rolling, at);
        const bool changing = Archive::reading || workload != Workload{};
        const bool constrained = changing || constraints != Constraints{};
        const bool terminates = constrained || terminating > Replicas{0};
        if (terminates || unready_removed_first) a.added(unready_removed_first);
        if (terminates) a.added(terminating);
        if (constrained) a.added(constraints);
        if (changing) a.added(workload);
    }
};

// What discovery and FPMs show of a role.
struct WorkerCensus {
    Replicas running{};   // registered, or heard recently if there is no discovery
    Replicas reported{};  // have sent an FPM and have not left
    Replicas joined{};    // registered, including those that still load
    template <class Archive>
    void archive(Archive& a) {
        a(running, reported, joined);
    }
};

class RoleFleet {
public:
    // How long an inventory may lag behind an acknowledged decision.
    static constexpr Seconds inventory_lag{30.0};

    struct Settings {
        Seconds deadline{0.0};  // 0: derived from the start-up time
        Seconds startup_time{0.0};
        bool classic =
            true;  // keeps the accounting that the journals of the classic policy were written with
    };
    void configure(const Settings& settings) { settings_ = settings; }

    void take(const InventoryRead&, TimePoint now);
    // Sets or clears the target of the newest unacknowledged decision.
    void set_open(std::optional<Replicas> target, TimePoint at);
    void accept(Replicas target, TimePoint at);
    // After a failed decision, only observations count.
    void reject(TimePoint now);
    // Takes the running workers as they are.
    void forget_targets(TimePoint now);
    // Forgets an inventory that the workers show to predate the acknowledged target.
    void drop_stale_inventory(Replicas running);
    // `complete` is false while workers may run unheard. Returns true if new capacity became ready, or was
    // heard for the first time.
    bool reconcile(Replicas ready, bool complete, TimePoint now);
    // A rolling update can replace a worker without a visible change of the ready count.
    void heard_new_engine(TimePoint now);
    // Without an inventory, an unavailable replica may have been removed on purpose. This assumes that it
    // was, so that it can be ordered again.
    void write_off_unavailable(TimePoint now);

    [[nodiscard]] std::optional<Replicas> desired() const { return open_ ? open_ : settled(); }
    // Does not fall while workers may run unheard.
    [[nodiscard]] Replicas ready() const { return ready_.value_or(Replicas{0}); }
    [[nodiscard]] Replicas starting(TimePoint now) const { return missing() - lost() - overdue(now); }
    [[nodiscard]] Replicas overdue(TimePoint now) const;
    // Without those that a rolling update is replacing, which count as starting.
    [[nodiscard]] Replicas lost() const {
        return std::max(Replicas{0}, std::min(lost_, missing()) - replaced_);
    }
    // The missing replicas that a rolling update has surely taken away.
    [[nodiscard]] Replicas updating() const { return rolling_is_update_ ? replaced_ : Replicas{0}; }
    // The missing replicas that cannot start. They may also be starting, overdue or lost.
    [[nodiscard]] Replicas blocked() const {
        return std::min(inventory_.constraints.unschedulable, missing());
    }
    // The replicas that are not ready, and that a lower count removes only after a serving one.
    [[nodiscard]] Replicas unready_kept() const;
    // The lost replicas, once they have been lost for longer than the deadline.
    [[nodiscard]] Replicas long_lost(TimePoint now) const {
        return now >= lost_at_ + deadline() ? lost() : Replicas{0};
    }
    // When the oldest replica that has not started was ordered.
    [[nodiscard]] std::optional<TimePoint> starting_since() const;
    // Replicas are starting that were ordered while this planner watched the role.
    [[nodiscard]] bool awaits_order() const { return starting_since() > watched_since_; }
    // When the newest change that is still in progress began.
    [[nodiscard]] std::optional<TimePoint> changing_since() const;
    [[nodiscard]] std::optional<TimePoint> rolling_since() const { return rolling_since_; }
    // The size of the role when it last had a ready replica, if that is recent.
    [[nodiscard]] Replicas last_size(TimePoint now) const;
    // How long a replica may take to start or to drain.
    [[nodiscard]] Seconds deadline() const;

    [[nodiscard]] const Inventory& inventory() const { return inventory_; }
    [[nodiscard]] std::optional<Gpus> gpus() const { return gpus_; }
    [[nodiscard]] std::optional<std::int64_t> watts() const { return watts_; }
    [[nodiscard]] StartupMeter& startup() { return startup_; }
    [[nodiscard]] const StartupMeter& startup() const { return startup_; }

    template <class Archive>
    void archive(Archive& a) {
        a(inventory_, gpus_, watts_, open_, open_confirmed_, accepted_, accepted_at_, goal_, goal_at_, ready_,
          starting_, lost_, lost_at_, draining_since_, rolling_since_, ready_peak_, served_, served_at_,
          startup_, watched_since_);
        a.added(replaced_, replaced_at_, rolled_at_, rolling_is_any_change_, rolling_is_update_);
    }

private:
    [[nodiscard]] std::optional<Replicas> settled() const {
        return accepted_ ? accepted_ : inventory_.expected;
    }
    [[nodiscard]] Replicas missing() const;
    [[nodiscard]] Replicas unaccounted() const;
    void follow_goal(TimePoint at);
    bool follow_ready(Replicas ready, TimePoint now);
    void follow_rolling_flag(const InventoryRead&);
    [[nodiscard]] bool awaits_replacements(TimePoint now) const;

    Settings settings_;
    Inventory inventory_;
    std::optional<Gpus> gpus_;           // per replica
    std::optional<std::int64_t> watts_;  // per replica
    std::optional<Replicas> open_;
    bool open_confirmed_ = false;       // the inventory has shown open_
    std::optional<Replicas> accepted_;  // empty once the inventory has caught up
    TimePoint accepted_at_{};
    // ready_, starting_ and lost_ add up to at least this count. A scale-down lowers it only once accepted.
    std::optional<Replicas> goal_;
    TimePoint goal_at_{};
    std::optional<Replicas> ready_;
    std::vector<std::pair<Replicas, TimePoint>> starting_;  // count and time of each order, oldest first
    Replicas lost_{};
    TimePoint lost_at_{};
    std::optional<TimePoint> draining_since_;
    std::optional<TimePoint> rolling_since_;
    RecentPeak ready_peak_;
    Replicas served_{};
    TimePoint served_at_{};
    StartupMeter startup_;
    TimePoint watched_since_{};
    Replicas replaced_{};                 // the part of lost_ that a rolling update has taken away
    TimePoint replaced_at_{};             // when that update last made progress
    std::optional<TimePoint> rolled_at_;  // until when the inventory showed an update
    bool rolling_is_any_change_ = false;
    bool rolling_is_update_ = false;  // the flag has shown that it says more than the counts
};

}  // namespace dynaplan::plan
