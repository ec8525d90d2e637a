// Days of the fluid fleet with a dispatcher of batch work.
#pragma once

#include <span>
#include <vector>

#include "score/day.hpp"
#include "sim/unattended/batch_run.hpp"

namespace dynaplan::score {

inline constexpr double gate_share = 0.8;         // of the batch size at the ITL target
inline constexpr double short_batch_osl = 700.0;  // lasts about 20 s
inline constexpr double long_batch_osl = 4200.0;  // and 120 s

// These two have an endless backlog.
unattended::BatchTally run_with_lease(const Day&, double osl);

// A gated fleet follows the replicas of the run without batch work.
struct GatedDays {
    unattended::BatchTally alone;
    std::vector<unattended::BatchTally> gated;  // for each length
};
GatedDays run_beside_gates(const Day&, std::span<const double> osls);

struct Nights {
    int nights = 0;
    int in_time = 0;
    unattended::BatchTally tally;
};
// A quarter of a day's work arrives at 22:00, and is due at 06:00. Without a lease, it is sent at an even
// rate. Adds to `sum`.
void run_nights(const Day&, bool leased, Nights& sum);

}  // namespace dynaplan::score
