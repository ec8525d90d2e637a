// The fleets and loads of the decision table. Recordings and traces come from the public data folder.
#pragma once

#include <string>
#include <vector>

#include "core/result.hpp"
#include "sim/config.hpp"

namespace dynaplan::support {

struct DecisionFleet {
    std::string name;
    sim::FleetConfig config;  // with mode and latency targets, without traffic
    double rate = 0.0;        // mean requests/s that it is tested with
};

// Each load has about 1 request/s of 3,000 input and 300 output tokens on average.
struct DecisionLoad {
    std::string name;
    std::string group;  // smooth, abrupt or real-time
    sim::TrafficConfig traffic;
    Seconds length{0.0};
};

// An error names the file below `data` that cannot be read.
Result<std::vector<DecisionFleet>> decision_fleets(const std::string& data);
Result<std::vector<DecisionLoad>> decision_loads(const std::string& data);

}  // namespace dynaplan::support
