// Written by tools/capacity/curve_prior.py, from 75 set-ups in the benchmarks of NVIDIA's
// aiconfigurator (https://github.com/ai-dynamo/aiconfigurator, Apache-2.0).
#include "model/curve_prior.hpp"

namespace dynaplan::model {

const CurvePrior measured_prior{
    .growth = {{
        {0.038, 0.031},
        {0.069, 0.055},
        {0.119, 0.090},
        {0.169, 0.124},
        {0.175, 0.113},
        {0.177, 0.104},
        {0.190, 0.094},
        {0.190, 0.094},
        {0.190, 0.094},
        {0.190, 0.094},
    }},
    .correlation = 0.410,
    .context_cost = {-14.969, 1.034},
    .prompt_cost = {-5.673, 0.354},
};

}  // namespace dynaplan::model
