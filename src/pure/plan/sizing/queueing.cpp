#include "plan/sizing/queueing.hpp"

#include <cmath>

namespace dynaplan::plan {

namespace {

constexpr double burstiness_most = 50.0;

// The part of requests that wait at all.
double waiting_part(double busy, double n, double burstiness) {
    return std::pow(busy / n, (std::sqrt(2.0 * (n + 1.0)) - 1.0) / std::sqrt(burstiness));
}

}  // namespace

double servers_for(double busy, double patience, double late, double burstiness) {
    constexpr double full = 0.98;
    for (double n = std::floor(busy / full) + 1.0;; n += 1.0) {
        const double longer = std::exp(-2.0 / (burstiness + 1.0) * (n - busy) * patience);
        if (waiting_part(busy, n, burstiness) * longer <= late) return n;
    }
}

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

double burstiness_of(double wait, double busy, double servers) {
    double low = 1.0;
    double high = burstiness_most;
    const auto expected = [&](double burstiness) {
        return waiting_part(busy, servers, burstiness) * (burstiness + 1.0) / 2.0 / (servers - busy);
    };
    constexpr int halvings = 12;
    for (int i = 0; i < halvings; ++i) {
        const double middle = (low + high) / 2.0;
        (expected(middle) < wait ? low : high) = middle;
    }
    return (low + high) / 2.0;
}

}  // namespace dynaplan::plan
