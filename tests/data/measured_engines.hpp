// Simulated engines that follow the public sweeps of the ITL against the concurrency on real GPUs.
#pragma once

#include <string>
#include <vector>

#include "sim/engine.hpp"

namespace dynaplan::data {

struct MeasuredEngine {
    std::string model;
    std::string name;  // with its GPU, its program and its prompt length
    sim::EngineConfig config;
    double prompt_tokens = 0.0;
    double output_tokens = 0.0;
    // The last point but one of the sweep. With that ITL as the target, the capacity is known.
    Seconds itl{0.0};
    double requests_per_s = 0.0;
};

// Only sweeps in which both the ITL and the throughput rise. Throws std::runtime_error if there are none.
std::vector<MeasuredEngine> measured_engines();

}  // namespace dynaplan::data
