// A day of wandering traffic on the fluid fleet, scaled by the default policy or by a tuned HPA.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "core/effect.hpp"
#include "core/units.hpp"

namespace dynaplan::support {

// A random factor on the load. Its logarithm is an Ornstein-Uhlenbeck process.
struct Wander {
    double deviation = 0.0;  // of the logarithm
    Seconds memory{1.0};     // after which the correlation has fallen to 1/e
};

struct FluidDay {
    static constexpr Seconds warm_up{6 * 3600.0};  // before the day, and not scored
    static constexpr Seconds scored{24 * 3600.0};
    static constexpr Seconds rate_interval{600.0};
    static constexpr std::size_t rate_count = 190;  // covers the warm-up and the day, with some to spare

    std::vector<double> rates;  // `rate_count` values in any unit, not all 0; the load is linear between them
    double peak = 1.0;          // the load, in replicas, at the highest rate
    Wander wander;
    Seconds startup{120.0};
    double slo_attainment = 99.0;  // percent
};

struct DayScore {
    double attainment = 0.0;              // percent
    double replicas = 0.0;                // mean, with those that are starting
    double starts = 0.0;                  // per replica and hour
    double reversals = 0.0;               // per hour, as sim::Scorebook counts them
    std::vector<std::string> violations;  // of the rules that trial::ClosedLoop checks
};

struct PolicyRun {
    std::uint64_t rules_left_out = 0;
    std::function<void(TimePoint, const DiagnosticsReport&)> on_tick{};
};

// One seed gives the same arrivals to the policy and to the HPA.
DayScore run_policy(const FluidDay&, std::uint64_t seed, const PolicyRun& = {});

// The HPA sees the true load of the last minute. A bisection of its target utilization finds the cheapest run
// that reaches `slo_attainment`. If none does, the result is that of the lowest utilization.
DayScore run_tuned_hpa(const FluidDay&, std::uint64_t seed);

}  // namespace dynaplan::support
