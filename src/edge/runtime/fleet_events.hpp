// What a planner tells the owners of its workloads: why a count changed, that one pool stands in for another,
// what is in the way of replicas, and that scaling does not help. No I/O or clock.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/effect.hpp"
#include "runtime/service.hpp"

namespace dynaplan::runtime {

struct FleetEvent {
    std::string_view reason;  // of the Kubernetes Event, such as Scaled
    bool warning = false;
    Role role{};
    std::vector<std::string> pools;  // those that it concerns; empty without pools
    std::string message;
};

// The warnings of each tick. One that flaps counts as one episode.
class FleetWarnings {
public:
    // A warning that returns within this time belongs to the same episode.
    static constexpr Seconds episode_gap{300.0};
    // Kubernetes deletes an Event after an hour, so a warning that lasts is repeated.
    static constexpr Seconds repeat_after{1800.0};

    [[nodiscard]] std::vector<FleetEvent> update(Mode, const Why&, TimePoint now);

private:
    struct Episode {
        TimePoint told{};
        TimePoint seen{};
    };
    std::map<std::string, Episode> episodes_;
};

class FleetEvents {
public:
    explicit FleetEvents(const Service& service) : service_{service} {}

    // Call after each change of the service, before a decision is applied. A standby or an advisory planner
    // has no events.
    [[nodiscard]] std::vector<FleetEvent> look();
    // For a write of the decision that is being applied. `pool` is empty without pools.
    [[nodiscard]] FleetEvent scaled(Role, const std::string& pool, Replicas from, Replicas to);
    // Call after each read of the fleet.
    void observe(const InventoryRead&);

private:
    const Service& service_;
    struct Count {
        Replicas replicas{};
        bool raised_by_hand = false;
    };
    std::map<std::pair<Role, std::string>, Count> counts_;  // by role and pool
    FleetWarnings warnings_;
    std::optional<TimePoint> last_tick_;
    std::optional<DecisionId> decision_;  // the last one that was open
    std::optional<Reason> reason_;
    std::optional<ScaleTo> proposal_;  // empty if another planner made that decision
};

}  // namespace dynaplan::runtime
