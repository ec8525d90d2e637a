// What a saving can be against, other than the smallest fixed fleet: the fleet that ran before the planner
// scaled, and one that the user states.
#pragma once

#include <optional>
#include <string_view>

#include "backtest/fleet_rule.hpp"
#include "core/result.hpp"
#include "core/role.hpp"

namespace dynaplan::ledger {

struct RoleBaseline {
    backtest::FleetRule rule{};
    // The replica-seconds that a token took while the rule ran; 0 if that is unknown. New latency targets
    // change the load of the same traffic, but would not have changed what an HPA saw.
    double load_per_token = 0.0;
    bool follows_tokens = false;  // more closely than the load

    bool operator==(const RoleBaseline&) const = default;
};
using Baseline = PerRole<std::optional<RoleBaseline>>;

struct EarlierFleet {
    double seconds = 0.0;  // for which its load is known
    Baseline baseline{};   // has no role if that time is too short, or if no rule resembles the fleet

    bool operator==(const EarlierFleet&) const = default;
};

struct KnownBaselines {
    std::optional<EarlierFleet> earlier{};  // empty until the planner has taken over
    Baseline stated{};

    bool operator==(const KnownBaselines&) const = default;
};

// The setting `baseline`: "fixed 8", "fixed 2+6" for prefill and decode, or "hpa 70% window 10m min 2".
[[nodiscard]] Result<Baseline> parse_baseline(std::string_view text, Mode);

}  // namespace dynaplan::ledger
