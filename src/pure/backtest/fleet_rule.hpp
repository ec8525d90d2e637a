// A fixed count or a Kubernetes HPA that sizes one role, and the search for the one that a real fleet had.
#pragma once

#include <optional>
#include <vector>

#include "backtest/shadow_fleet.hpp"

namespace dynaplan::backtest {

struct FleetRule {
    static constexpr double usual_window_s = 300.0;  // Kubernetes' default

    // An HPA's target, as a share of a replica's capacity. A fixed count has one only if the load was so
    // steady that this HPA would have kept that count too.
    double utilization = 0.0;
    double window_s = usual_window_s;
    // The counts that the fleet is known to have had. They are limits only if the next two say so.
    double fewest = 1.0;
    double most = 1.0;
    bool has_minimum = true;
    bool has_maximum = false;

    [[nodiscard]] static FleetRule fixed(double replicas) {
        return {.fewest = replicas, .most = replicas, .has_maximum = true};
    }
    [[nodiscard]] bool is_fixed() const {
        return utilization <= 0.0 || (has_minimum && has_maximum && fewest >= most);
    }
    bool operator==(const FleetRule&) const = default;
};

// The rule's limits replace the course's. Without a minimum, it keeps one replica. Without a maximum, it has
// the course's, or `most` if that is higher.
[[nodiscard]] ShadowRun run_rule(Course, const FleetRule&);

struct RuleFit {
    FleetRule rule;
    double error = 0.0;  // the mean distance of its shadow from the real replicas, as a share of those
};
// The rule whose shadow follows `replicas`, which has a count for each moment. Empty if none comes close.
[[nodiscard]] std::optional<RuleFit> fit_rule(const Course&, const std::vector<double>& replicas);

}  // namespace dynaplan::backtest
