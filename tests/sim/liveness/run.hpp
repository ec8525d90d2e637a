// One seeded run of planner, coordinator and fleet under faults, and the properties that must hold in it.
#pragma once

#include <cstdint>
#include <functional>
#include <set>
#include <string>

#include "core/reasons.hpp"
#include "core/role.hpp"

namespace dynaplan::liveness {

struct Outcome {
    // A short budget took replicas from the role that was shorter of them. While both roles are overloaded,
    // their loads are too rough to rank them every time, so the scoreboard counts this.
    bool misranked = false;
    std::string violation;  // the first one, or empty
    std::string log;        // faults and decisions
    PerRole<std::int64_t> ready;
    std::set<Reason> refusals;  // reasons of the holds that refused a scale-up
    std::int64_t overloaded_s = 0;
};

// Continues a run until the given second.
using Player = std::function<Outcome(int end_s)>;

// The set-up and the load depend on the seed alone. If `timeline_s` is positive, the log explains the
// planner's state at that interval.
Player start(std::uint64_t seed, bool with_faults, int timeline_s, std::uint64_t rules_left_out = 0);

}  // namespace dynaplan::liveness
