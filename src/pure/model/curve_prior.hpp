// What the pass times of real engines have in common. It stands for all that an engine has not shown yet.
#pragma once

#include <array>
#include <cstddef>

namespace dynaplan::model {

// Each cost is a share of a pass of one request, and is given by its natural logarithm.
struct CurvePrior {
    static constexpr std::size_t doublings = 10;
    struct Normal {
        double mean = 0.0;
        double deviation = 0.0;
    };
    std::array<Normal, doublings> doubling_cost{};  // of each doubling of the batch, from 1 request
    double correlation = 0.0;                       // of two successive ones
    Normal context_cost;                            // of a KV token
    Normal prompt_cost;                             // of a prompt token
};

extern const CurvePrior measured_prior;

}  // namespace dynaplan::model
