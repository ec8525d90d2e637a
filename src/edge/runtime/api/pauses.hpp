// Holds a planner to the pause that an annotation or the decision store states.
//
// A pause overrides a few settings through ordinary config events, so it is journaled and replays: a role is
// either paused, or pinned by an equal minimum and maximum. Changes to those settings wait until it ends.
// A pin that does not fit leaves a plain pause. The loop's thread.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "runtime/api/schedules.hpp"
#include "runtime/service.hpp"
#include "wire/kube/pause.hpp"

namespace dynaplan::runtime {

class Pauses {
public:
    // Both must outlive this object.
    Pauses(Service&, const Control&, const Schedules&);
    ~Pauses() { service_.rewrite_change = nullptr; }
    Pauses(const Pauses&) = delete;
    Pauses& operator=(const Pauses&) = delete;

    // A planner that is restored during a pause has the overridden settings. `configured` has the real ones.
    void start(const PlannerConfig& configured, std::optional<wire::Pause> annotated);
    // What the workloads' annotations say. It takes precedence over the store.
    void annotate(std::optional<wire::Pause>);
    // Call about once a second, and when the store's pause has changed.
    void refresh();

    // The pause in force.
    [[nodiscard]] const std::optional<wire::Pause>& current() const { return current_; }
    [[nodiscard]] const std::optional<wire::Pause>& annotated() const { return annotated_; }
    // Why the pinned counts cannot be applied now.
    [[nodiscard]] Result<void> check(const wire::Pause&) const;
    // The configuration without the pause.
    [[nodiscard]] PlannerConfig configured() const;

private:
    [[nodiscard]] Result<PlannerConfig> overridden(PlannerConfig, const wire::Pause&) const;
    [[nodiscard]] Result<void> rewrite(std::vector<NamedValue>&);
    [[nodiscard]] Result<std::vector<NamedValue>> fitted_changes(const PlannerConfig&) const;
    [[nodiscard]] Result<void> move_to(const PlannerConfig&);

    Service& service_;
    const Control& control_;
    const Schedules& schedules_;
    std::optional<wire::Pause> annotated_;
    std::optional<wire::Pause> current_;
    std::optional<PlannerConfig> before_;  // has the overridden settings, while a pause is in force
    bool moving_ = false;
};

}  // namespace dynaplan::runtime
