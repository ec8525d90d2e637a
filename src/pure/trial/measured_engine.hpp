// Pass times of a simulated engine out of what a real one was measured to take.
#pragma once

#include "core/result.hpp"
#include "profile/sweep.hpp"
#include "sim/pass_time.hpp"

namespace dynaplan::trial {

// From a profiling sweep: prompts by its TTFT, answers by its ITL, read from a grid of batches and contexts.
// The shortest time in the sweep is taken for what every pass costs, so that a pass with both kinds of work
// pays it once. An empty sweep leaves the times of its kind as they were. Fails where the decode points
// cannot be interpolated.
Result<sim::PassTime> pass_time_of(const profile::PrefillSweep&, const profile::DecodeSweep&);

// Each doubling of the batch costs what it does on the median engine that was measured on real GPUs. `single`
// is the time of a pass of one request. Tokens cost the same shares of it as on an 8B model on one large GPU.
sim::PassTime typical_pass_time(Seconds single = sim::AffineTime{}.base);

}  // namespace dynaplan::trial
