// What a planner tells the owners of its workloads: why a count changed, and what is wrong. No I/O or clock.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/effect.hpp"
#include "explain/condition.hpp"
#include "runtime/service.hpp"

namespace dynaplan::runtime {

struct FleetEvent {
    std::string_view reason;  // of the Kubernetes Event, such as Scaled
    bool warning = false;
    Role role{};
    std::vector<std::string> pools;  // those that it concerns; empty without pools
    std::string message;
};

// Chooses the conditions that get an Event now. One that flaps counts as one episode.
class FleetWarnings {
public:
    // A warning that returns within this time belongs to the same episode.
    static constexpr Seconds episode_gap{300.0};
    // Kubernetes deletes an Event after an hour, so a warning that lasts is repeated.
    static constexpr Seconds repeat_after{1800.0};

    [[nodiscard]] explain::Conditions update(const explain::Conditions&, TimePoint now);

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

    // Call after each change of the service, before a decision is applied.
    void look();
    // For a write of the decision that is being applied. `pool` is empty without pools.
    [[nodiscard]] FleetEvent scaled(Role, const std::string& pool, Replicas from, Replicas to);
    // Call after each read of the fleet.
    void observe(const InventoryRead&);

private:
    const Service& service_;
    struct Count {
        Replicas replicas{};
        // The count that someone has raised it to since the planner's last write. A lower read does not clear
        // this, because it may show the planner's next write before `scaled` is called.
        std::optional<Replicas> raised_to{};
    };
    std::map<std::pair<Role, std::string>, Count> counts_;  // by role and pool

    std::optional<DecisionId> decision_;  // the last one that was open
    std::optional<Reason> reason_;
    std::optional<ScaleTo> proposal_;  // empty if another planner made that decision
};

}  // namespace dynaplan::runtime
