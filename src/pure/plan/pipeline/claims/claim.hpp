// A rule is a pure function from the facts of one role to one claim. It sees no other rule. The largest claim
// is recommended.
#pragma once

#include <optional>
#include <span>

#include "plan/pipeline/claims/recommendation.hpp"
#include "plan/pipeline/facts/facts.hpp"

namespace dynaplan::plan::pipeline {

// The replicas that one rule asks for. A rule that asks for nothing returns {}.
struct ReplicaClaim {
    Replicas replicas{};
    Reason reason = Reason::no_change;
    bool at_once = false;                   // the step limit does not delay it
    bool from_traffic = false;              // it rests on a traffic reading
    bool on_trial = false;                  // it has yet to prove that it helps
    bool gives_reason = false;              // even if another claim is larger
    std::optional<ScheduleResult> range{};  // of the schedule, behind it
};

// What an order of this tick must cover. It can block the next one until it is acknowledged.
struct Outlook {
    bool ordering = false;  // this role or the other one makes an order anyway
    double load = 0.0;      // the peak until an order that follows this one can be ready
};

using ClaimRule = ReplicaClaim (*)(const Facts&, const Outlook&, const PlannerConfig&);

// Of equal claims, the first gives the reason.
[[nodiscard]] PerRole<Recommendation> recommend(std::span<const ClaimRule>, const PerRole<Facts>&,
                                                const PlannerConfig&);

}  // namespace dynaplan::plan::pipeline
