// What the pass times of real engines have in common. It stands for all that an engine has not shown yet.
#pragma once

#include <array>
#include <cstddef>

namespace dynaplan::model {

// All figures are natural logarithms.
struct CurvePrior {
    static constexpr std::size_t doublings = 10;
    static constexpr std::size_t reference_knot = 2;  // the costs are shares of a pass of 4 requests
    struct Normal {
        double mean = 0.0;
        double deviation = 0.0;
    };
    std::array<Normal, doublings> growth{};  // of a pass with each doubling of the batch, from 1 request
    double correlation = 0.0;                // of any two of these
    Normal context_cost;                     // of a KV token
    Normal prompt_cost;                      // of a prompt token
};

extern const CurvePrior measured_prior;

}  // namespace dynaplan::model
