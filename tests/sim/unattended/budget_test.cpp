// Both roles under a budget that is too small at times. UNATTENDED_FIRST is the first seed, and
// UNATTENDED_POOL_SEEDS their number.
#include <cstdint>
#include <optional>
#include <set>

#include <doctest/doctest.h>

#include "one_pool.hpp"
#include "setting.hpp"

namespace dynaplan::unattended::budget_test {

// The scoreboard counts the seeds that part under a batch limit.
TEST_CASE("pools: one for each role gives the same counts as no pools, unless batches are limited") {
    const std::uint64_t first = setting("UNATTENDED_FIRST", 0);
    std::set<std::uint64_t> seeds;
    if (first == 0) seeds = {19, 25};  // they lose replicas more than once
    for (std::uint64_t seed = first; seed < first + setting("UNATTENDED_POOL_SEEDS", 30) / 2; ++seed)
        seeds.insert(seed);
    for (const std::uint64_t seed : seeds) {
        const OnePoolCase c{seed};
        const Run without = run(c.plain, c.troubles);
        const Run with = run(c.pooled(), c.troubles);
        INFO("seed ", seed, ": ", c.plain.describe(), ", budget ", c.plain.gpu_budget);
        CHECK(without.violation + with.violation == "");
        const std::optional<double> parted_s = parting_s(with, without);
        if (!c.limits_batches()) CHECK_MESSAGE(!parted_s, "they part after ", parted_s.value_or(0.0), " s");
    }
}

}  // namespace dynaplan::unattended::budget_test
