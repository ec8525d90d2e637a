// Which of the engines that reported take part in a decision. Preset dynamo is strict, and the default preset
// is tolerant.
//
// strict:   the reference. Workers that report must be exactly the ready ones, with the same number of ranks
// each; else
//           nothing is decided.
// tolerant: whoever reports is heard. An engine that has been silent for engine_silent, or sits on queued
// work without a
//           pass for engine_stuck, is left out; that never blocks growth (case A05).
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "core/config.hpp"
#include "core/tick.hpp"

namespace dynaplan::plan {

[[nodiscard]] bool has_queued_work(const ForwardPass&);

struct Roster {
    std::vector<const EngineObservation*> engines;  // that take part, in order of first appearance
    std::int64_t workers = 0;                       // distinct workers among them
    std::int64_t silent = 0;                        // left out
    std::int64_t stuck = 0;
    bool mismatch = false;  // strict only
};

class RosterRule {
public:
    explicit RosterRule(const PlannerConfig& config)
        : strict_{config.follows_dynamo()}, policy_{config.policy} {}
    // Fills `roster`, reusing its room. O(engines).
    void take(std::span<const EngineObservation> reported, Replicas ready, TimePoint now, Roster& roster);

private:
    bool strict_;
    Policy policy_;
    std::vector<std::int64_t> ranks_;  // by worker index
};

}  // namespace dynaplan::plan
