// From a configuration, a workload and what is said of the fleet to the trials that `simulate` runs: one for
// each policy, all against the same fleet.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "app/cli/simulate/simulate_runs.hpp"
#include "app/cli/simulate/simulated_fleet.hpp"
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

struct SimulationRequest {
    ConfigRequest config;
    std::vector<PolicyArgument> policies;
    BaselineSet baselines = BaselineSet::all;
    WorkloadOptions workload;
    FleetOptions fleet;
    std::set<std::string> flags;  // that the command line has
    std::uint64_t seed = 1;
};

struct Simulation {
    std::vector<Contestant> contestants;  // the configuration itself first
    std::string workload;                 // in words
    Remarks remarks;
    std::vector<std::string> assumptions;  // how the request trace was read
    Seconds unknown{0.0};                  // see Workload
    Seconds omitted{0.0};
    std::optional<TraceTotals> totals;
};

// All that is wrong, one line each, in the error's message.
Result<Simulation> make_simulation(const SimulationRequest&);

}  // namespace dynaplan::app
