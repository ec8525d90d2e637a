// The share of the requests that are late, by the load of a replica. It is what the history shows, and beyond
// that what the growth of the mean latency suggests. Queues are left to the shadow fleet.
#pragma once

#include <vector>

#include "estimate/history_load.hpp"
#include "estimate/latency.hpp"

namespace dynaplan::estimate {

class LateCurve {
public:
    // Adds the misses of one more target of the role.
    void add(const Latency&, const engines::RoleHistory&, const HistoryLoad&, std::size_t window_steps);
    [[nodiscard]] double at(double utilization) const;

private:
    void fit(const Latency&, const engines::RoleHistory&, const HistoryLoad&, std::size_t window_steps);

    static constexpr double cell_width = 0.04;
    static constexpr std::size_t cells = 50;

    std::vector<double> late_ = std::vector<double>(cells);  // in the middle of each cell; it never falls
};

}  // namespace dynaplan::estimate
