// What the policy has learned about a role, and the changes that make some of it wrong.
//
// The list of beliefs is the list of what is stored. A change visits that list, and beliefs.cpp says what it
// does to each belief. A class that is stored without an entry there does not compile.
#pragma once

#include <optional>
#include <utility>

#include "backtest/tuner.hpp"
#include "plan/pipeline/facts/breach_watch.hpp"
#include "plan/pipeline/facts/capacity.hpp"
#include "plan/pipeline/facts/lasting_need.hpp"
#include "plan/pipeline/facts/unheard_step.hpp"
#include "plan/pipeline/limits/safety.hpp"
#include "plan/pipeline/limits/spare.hpp"
#include "plan/pipeline/limits/stabilize.hpp"

namespace dynaplan::plan::pipeline {

using Period = std::pair<TimePoint, TimePoint>;

// A change of one role. With the default values, nothing changes.
struct Change {
    Role role{};
    double load_factor = 1.0;     // the same work has become a load that is this many times as high,
    bool by_batch_limit = false;  // possibly because a batch limit came or went
    bool window_is_set = false;   // a setting fixes the wait before a scale-down
    // Another pool has become the reference. Its replica has this capacity in those of the last one.
    std::optional<double> new_unit{};
    bool forgets = false;               // an operator takes back what has happened,
    std::optional<Period> forgotten{};  // or only this part of it
    bool restarted = false;             // the planner has seen nothing for a while

    // Counts of replicas that were noted before mean something else now.
    [[nodiscard]] bool recounts() const { return new_unit.value_or(1.0) != 1.0; }
};

struct RoleBeliefs {
    RoleBeliefs(const PlannerConfig& config, Role own_role, double step_s)
        : role{own_role}, meter{config, role}, demand{step_s} {
        mix.configure(config, role);
    }
    void adapt(const Change&);

    Role role;
    Meter meter;
    DemandStage demand;
    CapacityStage capacity;
    BreachWatch breach;
    StabilizeStage stabilize;
    MixStage mix;
    GrowthBound bound;
    UnheardStep unheard;
    LastingNeed lasting;
    SpareStage spare;
    PrefixCacheWatch cache;
    LossRecord losses;
    backtest::Tuner tuner;
    double ranks = 1.0;
    bool refused = false;  // a budget or the maximum stopped the last order
    template <class Archive>
    void archive(Archive& a) {
        a(meter, demand, capacity, breach, stabilize, ranks);
        a.added(refused);
        a.added(mix, bound, tuner, unheard, lasting, spare, cache, losses);
    }
};

}  // namespace dynaplan::plan::pipeline
