// One planner configuration against one simulated fleet, from beginning to end, and what came of it. Setup
// and seed determine the outcome to the last bit. No threads: several trials can run side by side, each on
// its own.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "core/config.hpp"
#include "core/traffic.hpp"
#include "profile/sweep.hpp"
#include "sim/config.hpp"
#include "sim/scores.hpp"
#include "trial/batch_job.hpp"
#include "trial/closed_loop.hpp"
#include "trial/course.hpp"
#include "trial/score_card.hpp"

namespace dynaplan::trial {

// What a planner knows before its first event.
struct Knowledge {
    std::vector<Traffic> windows;
    std::optional<profile::PrefillSweep> prefill;
    std::optional<profile::DecodeSweep> decode;
};

// Is told the share of a run that is done. If it returns false, the run ends with an empty outcome.
using Watcher = std::function<bool(double)>;

struct Setup {
    sim::FleetConfig fleet;  // its mode and targets are the planner's
    PlannerConfig planner;
    Knowledge knowledge;
    Seconds length{3600.0};
    ScheduleSet schedule{};
    // If false, an outcome lacks what grows with the run: decisions, notes, and all stretches but the first.
    bool detailed = true;
    Watcher watcher{};
    std::optional<BatchJob> batch{};  // only a planner's run has it
};

struct Outcome {
    ScoreCard card;
    Course course;
    std::vector<Decision> decisions;         // of a planner
    std::vector<TickNote> notes;             // likewise
    std::vector<sim::TargetChange> targets;  // of the fleet, with or without one
    std::vector<std::string> violations;     // of rules that hold in every run, the first ones
    std::int64_t refusals = 0;
    std::int64_t timeouts = 0;
    std::vector<sim::PoolUse> pools;  // in the order of the configuration
    std::optional<BatchOutcome> batch;
};

// The fleet's mode, targets and GPUs as the planner's configuration has them; where that says nothing of an
// engine's limits, the planner learns them from the fleet, as it would from model cards.
void match(Setup&);

// Gives Dynamo's rules the two things that they rely on in a Dynamo deployment: the connector accepts no
// decision until the previous one is ready, and the subscriber hides FPMs of workers that left discovery.
// Without the first, the rules cancel replicas that are starting. Without the second, they count a drained
// worker and hold with worker_count_mismatch.
void deploy_as_dynamo(sim::FleetConfig&);

// The same fleet without FPMs and periodic inventory, for runs without a planner.
sim::FleetConfig unobserved(sim::FleetConfig);

// The decision for these targets, in a fleet with at most one pool for each role.
ScaleTo decision_for(const sim::FleetConfig&, PerRole<Replicas>);

// Moves a fleet on to the given time, and returns the notes of a planner's ticks since the last call.
using Advance = std::function<std::vector<TickNote>(TimePoint)>;

// Advances the fleet to the setup's end, and scores the requests on the way, so that they can be forgotten.
Outcome play(const Setup&, sim::Fleet&, const Advance&);

// `setup` must be matched, its fleet free of problems, and its sweeps ones that a planner can use.
Outcome run(const Setup& setup, std::uint64_t seed);

inline constexpr Seconds course_stretch{10.0};

}  // namespace dynaplan::trial
