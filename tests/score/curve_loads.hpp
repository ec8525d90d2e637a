// Fleets of engines that follow the pass times of real GPUs.
#pragma once

#include "data/measured_engines.hpp"
#include "trial/trial.hpp"

namespace dynaplan::score {

// The loads are in replicas at their limit. The later one begins after 10 minutes.
struct CurveShape {
    const char* name;
    double first_load;
    double later_load;
    std::int64_t replicas;
};

trial::Setup on_measured_engine(const data::MeasuredEngine&, const CurveShape&, Mode);

}  // namespace dynaplan::score
