// What a request costs when the role is busy. It sizes a load that has not arrived yet, such as that of a
// schedule. An interval counts by the square of its request rate, so a quiet night leaves it as it is.
#pragma once

#include <cmath>

#include "plan/pipeline/measure/work.hpp"

namespace dynaplan::plan::pipeline {

struct RequestCost {
    void measure(double per_request, double requests, double elapsed) {
        constexpr double busy_window_s =
            600.0;  // at the usual rate, a new mix of requests takes over this fast
        constexpr double half_life_s = 86400.0;  // of the memory of that rate; it outlasts a weekend
        const double weight = ratio(requests * requests, elapsed);
        evidence *= std::exp2(-elapsed / half_life_s);
        load += (per_request - load) * ratio(weight, evidence + weight);
        evidence += std::max(0.0, weight - evidence * elapsed / busy_window_s);
    }

    double load = 0.0;  // of 1 request per second, in engines; 0 while it is unknown
    double evidence = 0.0;
};

}  // namespace dynaplan::plan::pipeline
