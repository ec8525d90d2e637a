// What a request costs when the role is busy. It sizes a load that has not arrived yet, such as that of a
// schedule. An interval counts by its work, so a quiet night hardly changes it.
#pragma once

#include <cmath>

#include "plan/pipeline/measure/work.hpp"

namespace dynaplan::plan::pipeline {

struct RequestCost {
    void measure(double per_request, double requests, double elapsed) {
        constexpr double half_life_s = 86400.0;  // of the memory of the usual load; it outlasts a weekend
        const double work = per_request * requests;
        evidence *= std::exp2(-elapsed / half_life_s);
        load += (per_request - load) * ratio(work, evidence + work);
        evidence += std::max(0.0, work - evidence * elapsed / busy_window_s);
    }
    void scale(double factor) {
        load *= factor;
        evidence *= factor;
    }
    // Earlier releases stored the square of the request rate in place of the load.
    void convert_evidence(double squared_rate_s) {
        evidence = load * std::sqrt(std::max(0.0, squared_rate_s) * busy_window_s);
    }

    static constexpr double busy_window_s =
        600.0;  // at the usual load, a new mix of requests takes over this fast

    double load = 0.0;      // of 1 request per second, in engines; 0 while it is unknown
    double evidence = 0.0;  // engine-seconds
};

}  // namespace dynaplan::plan::pipeline
