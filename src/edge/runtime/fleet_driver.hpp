// Takes the scheduler's part for a fleet that the planner scales itself: applies each published decision,
// then acknowledges or fails it. A decision is acknowledged when the fleet has accepted its counts. The core
// waits for the replicas to start.
//
// It has no timers. The service wakes regularly, and reconcile() does whatever is due by the service's clock.
// The loop's thread.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "core/event.hpp"
#include "decision/store.hpp"
#include "port/fleet.hpp"
#include "runtime/service.hpp"

namespace dynaplan::runtime {

class FleetDriver {
public:
    using Log = std::function<void(bool warning, const std::string& line)>;

    // Neither the service nor the fleet may call back after the driver is destroyed.
    FleetDriver(Service&, port::Fleet&, Log);

    // Call before a new decision is stored. Returns why it must not be, or nothing.
    [[nodiscard]] std::optional<decision::CommitResult> admit(const decision::Transaction&);
    // Call for each role, or each pool, after each read of the fleet.
    void observe(const InventoryRead&);
    // Call after each change of the service.
    void reconcile();
    // Ends all writes to the fleet and the service.
    void stop() { stopped_ = true; }

    // Why the last proposal was refused, while that reason lasts.
    [[nodiscard]] std::string refusal() const;
    [[nodiscard]] const std::string& last_failure() const { return service_.failures.reason(); }
    [[nodiscard]] const std::string& last_outcome() const { return last_outcome_; }

private:
    struct Admitted {
        std::optional<DecisionId> id;
        port::FleetTargets fleet;  // for the costs
    };
    struct Unsettled {
        bool applied = false;
        TimePoint retry_at{};
    };

    [[nodiscard]] bool active() const;
    [[nodiscard]] port::FleetTargets targets_of(std::optional<Replicas> prefill,
                                                std::optional<Replicas> decode, const PoolCounts&) const;
    [[nodiscard]] bool exceeds_budget(const port::FleetTargets&) const;
    [[nodiscard]] bool raises(const port::FleetTargets&) const;
    [[nodiscard]] bool lowers(const port::FleetTargets&) const;
    [[nodiscard]] bool breaks_pause(Role, const port::FleetTargets&) const;
    void apply(const decision::DecisionRecord&);
    void finish(DecisionId, const port::FleetOutcome&);
    void settle(DecisionId, bool applied);
    void adopt(const port::FleetTarget& before, Replicas desired);

    Service& service_;
    port::Fleet& fleet_;
    Log log_;
    // Each pool, or each role of the mode, with its last observed count and the cost that the core knows.
    // All lists of targets have this order.
    port::FleetTargets observed_;
    Admitted admitted_{};
    std::optional<DecisionId> taken_;     // the last decision that this term of leadership began to apply
    std::optional<Unsettled> unsettled_;  // its result, while the store cannot take it
    std::uint64_t term_ = 0;
    bool applying_ = false;
    bool stopped_ = false;
    port::FleetTargets refused_targets_{};
    std::string refusal_;
    std::string last_outcome_;
};

}  // namespace dynaplan::runtime
