// Written by tools/capacity/curve_prior.py, from 75 set-ups in the benchmarks of NVIDIA's
// aiconfigurator (https://github.com/ai-dynamo/aiconfigurator, Apache-2.0).
#include "model/curve_prior.hpp"

namespace dynaplan::model {

const CurvePrior measured_prior{
    .doubling_cost = {{
        {-3.288, 0.794},
        {-2.603, 0.810},
        {-1.916, 0.821},
        {-1.431, 0.892},
        {-1.282, 0.818},
        {-1.155, 0.781},
        {-1.212, 1.003},
        {-0.866, 1.003},
        {-0.520, 1.003},
        {-0.174, 1.003},
    }},
    .correlation = 0.761,
    .context_cost = {-13.846, 0.570},
    .prompt_cost = {-5.565, 0.388},
};

}  // namespace dynaplan::model
