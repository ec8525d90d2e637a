// A planner in a closed loop with the scoreboard's fleet. A test runs it for a while, looks at both, changes
// them, and goes on. The fleet has one role, and its engines report passes but no latency.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/fields/config_field.hpp"
#include "plan/planner.hpp"
#include "sim/unattended/fleet.hpp"

namespace dynaplan::unattended {

using Settings = std::vector<NamedValue>;

// The planner is told the deployment's start-up time.
PlannerConfig config_with(const Deployment&, const Settings&);

class Rig {
public:
    struct Tick {
        double at = 0.0;
        std::int64_t target = 0;  // after the tick
        Stages stages;
        std::optional<Reason> reason;
    };

    // The engines begin idle.
    explicit Rig(Deployment, const Settings& = {});
    ~Rig();

    void feed(EventBody);
    // Returns the share of the steps in which no request was late or lost. `also` runs before each tick.
    double run(double seconds, const std::function<void()>& also = {});
    void serve(double replicas, double seconds, const std::function<void()>& also = {});
    // The planner continues from its checkpoint after this time.
    void restart(double down_s);

    [[nodiscard]] Engines& pool(std::size_t index = 0) { return fleet.engines(Role::decode).pool(index); }
    [[nodiscard]] std::int64_t ready() const { return fleet.engines(Role::decode).ready(); }
    [[nodiscard]] std::int64_t target() const { return fleet.engines(Role::decode).target(); }
    [[nodiscard]] std::int64_t ready(std::size_t index) { return pool(index).ready(); }
    [[nodiscard]] std::int64_t target(std::size_t index) { return pool(index).target(); }
    [[nodiscard]] double arrived() const { return fleet.last_step().arrived; }
    [[nodiscard]] std::int64_t gpus() const;
    [[nodiscard]] const Stages& stages() const { return ticks.back().stages; }
    // The highest target from this time on.
    [[nodiscard]] std::int64_t peak(double from) const;
    // Whether the planner or one of its stages gave this reason at any tick.
    [[nodiscard]] bool gave(Reason) const;
    [[nodiscard]] bool decided(Reason) const;
    // The target at 12 times, for the message of a failure.
    [[nodiscard]] std::string history() const;

    Deployment deployment;
    std::vector<Disturbance> disturbances;
    Fleet fleet;
    plan::Planner planner;

    double load = 0.0;                           // in replicas
    double replica_rps;                          // at a load of 1
    std::function<double(double at_s)> swing;    // a factor on the load
    std::function<bool(FpmArrived&)> on_report;  // may change it, and returns whether it arrives
    std::function<void(InventoryRead&)> on_inventory;
    bool restarts = false;  // saves and loads the planner at each step

    double now = 0.0;
    DiagnosticsReport last;
    std::vector<Tick> ticks;
    std::vector<ScaleTo> decisions;
    std::int64_t most_gpus = 0;

private:
    struct Loop;
    std::vector<Event> advance();  // the fleet, to the present
    bool arrives(EventBody&) const;

    std::unique_ptr<Loop> loop_;
};

}  // namespace dynaplan::unattended
