// The pools of a simulated fleet. The configuration names them, and `--pool` says what a planner would learn.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "app/cli/simulate/simulate_runs.hpp"
#include "app/cli/simulate/simulated_fleet.hpp"

namespace dynaplan::app {

// How times of the workload become times of the run.
struct WorkloadClock {
    std::optional<TimePoint> start;  // Unix time
    double speed = 1.0;
};

// Adds the pools to a fleet that equip_fleet has completed. Returns whether a stock file used the start.
Result<bool> equip_pools(trial::Setup&, const FleetOptions&, const InputSources&, const WorkloadClock&,
                         std::uint64_t seed, Remarks&);

// For each pool that has a rival in its role, the same setup without the rivals.
std::vector<Contestant> pools_alone(const trial::Setup&, const FleetOptions&, std::uint64_t seed, Remarks&);

}  // namespace dynaplan::app
