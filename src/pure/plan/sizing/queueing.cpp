#include "plan/sizing/queueing.hpp"

#include <cmath>

namespace dynaplan::plan {

namespace {

// The part of requests that wait at all.
double waiting_part(double busy, double n, double burstiness) {
    return std::pow(busy / n, (std::sqrt(2.0 * (n + 1.0)) - 1.0) / std::sqrt(burstiness));
}

}  // namespace

double spare_servers(double busy, double patience, double late, double burstiness) {
    // The logarithm of the late share falls almost linearly with the spare servers, so few iterations
    // suffice.
    constexpr int iterations = 4;
    double spare = std::sqrt(busy);
    for (int i = 0; i < iterations; ++i) {
        const double log_late = std::log(waiting_part(busy, busy + spare, burstiness)) -
                                2.0 / (burstiness + 1.0) * spare * patience;
        if (log_late < 0.0) spare *= std::log(late) / log_late;
    }
    return spare;
}

}  // namespace dynaplan::plan
