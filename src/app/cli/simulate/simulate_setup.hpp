// From a configuration, a workload and what is said of the fleet to the trials that `simulate` runs: one for
// each policy, all against the same fleet.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "app/cli/simulate/simulate_runs.hpp"
#include "app/cli/simulate/simulated_workload.hpp"
#include "app/config/config_load.hpp"
#include "core/result.hpp"

namespace dynaplan::app {

// "NAME=FIELD=VALUE,FIELD=VALUE": settings on top of the configuration.
struct PolicyArgument {
    std::string name;
    std::vector<Override> settings;
};
Result<PolicyArgument> parse_policy(const std::string& text);

struct FleetOptions {
    std::optional<double> startup_s;                // not given: 60, or as recorded
    double startup_spread = 0.0;                    // deviation of the logarithm
    std::optional<std::string> engine;              // profile whose pass times the engines have
    std::optional<sim::AffineTime> pass_time;       // without a profile
    PerRole<std::optional<std::int64_t>> replicas;  // at the start; not given: what the first minutes need
    sim::Departure departure = sim::Departure::drain;
    double noise = 0.02;
    std::optional<std::string> recording;    // of `serve`: a journal's folder or segments
    std::vector<std::string> engine_traces;  // FPM traces whose pass times the engines have
    std::string dialect = "exact";
    std::int64_t dp_ranks = 1;
    bool fpm_only = false;  // no traffic source
    // What goes wrong.
    std::int64_t cold_passes = 0;  // the first ones of each replica that is started,
    double cold_factor = 1.0;      // and how much longer they take
    double failed_starts = 0.0;    // part of them
    double lost_reports = 0.0;     // part of them
    double traffic_counted = 1.0;  // requests that readings of the traffic tell of, for each that came
    bool unreported_queues = false;
    sim::RouterSkew router_skew;
    std::vector<sim::Fault> faults;
};

struct SimulationRequest {
    ConfigRequest config;
    std::vector<PolicyArgument> policies;
    bool with_reference = true;  // also preset dynamo
    WorkloadOptions workload;
    FleetOptions fleet;
    std::uint64_t seed = 1;
};

struct Simulation {
    std::vector<Contestant> contestants;  // the configuration itself first
    std::string workload;                 // what is served, by what, in words
    std::string engines;
    std::string dialect;
    std::vector<std::string> notes;
    std::vector<std::string> warnings;
    std::vector<std::string> assumptions;  // how the request trace was read
    Seconds unknown{0.0};                  // see Workload
    Seconds omitted{0.0};
};

// All that is wrong, one line each, in the error's message.
Result<Simulation> make_simulation(const SimulationRequest&);

}  // namespace dynaplan::app
