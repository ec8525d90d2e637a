#include "backtest/shadow_fleet.hpp"

#include <cmath>

namespace dynaplan::backtest {

double ShadowQueue::serve(double demand, double ready, double seconds) {
    constexpr double full_batch_factor = 1.1;  // batches beyond the ITL target work a queue off faster
    constexpr double patience_s = 60.0;        // of a client in a queue
    constexpr double late_wait_s = 1.0;        // batches absorb part of a shorter wait
    if (!(ready > 0.0)) return demand > 0.0 ? 1.0 : 0.0;
    if (waiting <= 0.0 && demand <= ready) return 0.0;
    const double growth = demand > ready ? demand - ready : demand - full_batch_factor * ready;
    const double before = waiting;
    waiting = std::clamp(before + growth * seconds, 0.0, patience_s * ready);
    // A queue that is worked off delays only the requests until then.
    const double lasting = waiting > 0.0 ? 1.0 : std::min(1.0, before / (-growth * seconds));
    return lasting * std::min(1.0, (before + waiting) / 2.0 / ready / late_wait_s);
}

double demand_of(double load, double load_factor, double headroom) {
    constexpr double peak_share = 0.5;  // of the headroom; the load is a mean, and its own noise is the rest
    return load_factor * load + peak_share * headroom * std::sqrt(load);
}

Course::Course(const Series& series, Role role, double factor)
    : startup_s{series.startup_s}, load_factor{factor} {
    moments.reserve(series.points.size());
    for (const Series::Point& point : series.points) {
        const RoleTerms& terms = point.role[role];
        const double load = point.step.role[role].load;
        // The real fleet's load and misses are unknown until its first replica is ready.
        const bool wakes =
            !moments.empty() && moments.back().load <= 0.0 && load > 0.0 && terms.minimum <= 0.0;
        const bool fresh = moments.empty() || point.gap_s > longest_gap_s || wakes;
        // An autoscaler would have decided several times within a merged point.
        const double seen = fresh || point.coarse         ? load
                            : point.step.seconds > step_s ? point.first_load[role]
                                                          : moments.back().load;
        moments.push_back({.seconds = point.step.seconds,
                           .load = load,
                           .demand = demand_of(load, load_factor, terms.headroom),
                           .seen = seen,
                           .headroom = terms.headroom,
                           .minimum = std::ceil(terms.minimum),
                           .maximum = std::floor(terms.maximum),
                           .gap_s = point.gap_s,
                           .fresh = fresh});
        work += load * point.step.seconds;
    }
}

}  // namespace dynaplan::backtest
