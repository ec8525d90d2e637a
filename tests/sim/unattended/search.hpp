// Searches the recurring or the shared cases for the one that is worst for the planner: random restarts, and
// hill climbing.
#pragma once

#include <cstdint>
#include <functional>

#include "recurring_rules.hpp"
#include "shared_run.hpp"

namespace dynaplan::unattended {

enum class Goal : std::uint8_t { replicas, misses };

// What the goal makes as large as it can. In a loop of restarts, only the peak count has a bound.
Figure figure_for(Goal, const RecurringCase&, const RecurringRules&, const Run&);

struct Finding {
    RecurringCase found;
    Figure figure;
};

struct SharedFinding {
    SharedCase found;
    Shortage figure;
};

// Runs the case. Throws std::runtime_error if it exceeds the budget.
SharedFinding shortage_of(const SharedCase&, std::ostream* timeline = nullptr, double every_s = minute_s);

struct Search {
    // Tries cases until `goes_on` returns false, and at least one. It gets the number of cases so far, and
    // the worst. The first case is that of the seed. The same seed always tries the same cases in the same
    // order.
    [[nodiscard]] Finding worst(const std::function<bool(std::uint64_t, const Finding&)>& goes_on) const;
    [[nodiscard]] SharedFinding worst_shared(
        const std::function<bool(std::uint64_t, const SharedFinding&)>& goes_on) const;

    Goal goal = Goal::replicas;
    std::uint64_t seed = 0;
    bool restart_loops = false;  // every case has one; otherwise none has
};

}  // namespace dynaplan::unattended
