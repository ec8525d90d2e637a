// Both roles under a budget that is too small at times. UNATTENDED_FIRST is the first seed, and
// UNATTENDED_POOL_SEEDS their number.
#include <algorithm>
#include <cmath>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "rules.hpp"
#include "setting.hpp"

namespace dynaplan::unattended {

namespace {

// Two bursts leave a floor behind.
std::vector<Disturbance> two_bursts(sim::Random& random) {
    Disturbance burst;
    burst.kind = Kind::spike;
    burst.size = between(random, 1.5, 4.0);
    burst.begin_s = warm_up_s;
    burst.end_s = warm_up_s + 30.0 * minute_s;
    burst.recur(20.0 * minute_s, between(random, 30.0, 90.0));
    return {burst};
}

// Engines can then learn unequal batch limits. A pool prices them all by the lowest, and a role each by its
// own.
bool limits_batches(const Disturbance& d) {
    return d.kind == Kind::replica_limit || d.kind == Kind::concurrency_limit;
}

}  // namespace

TEST_CASE("pools: one for each role gives the same counts as no pools, within a short budget") {
    const std::uint64_t first = setting("UNATTENDED_FIRST", 0);
    const std::uint64_t seeds = setting("UNATTENDED_POOL_SEEDS", 30) / 2;
    std::uint64_t tolerated = tolerated_failures(seeds, 0.01);
    for (std::uint64_t seed = first; seed < first + seeds; ++seed) {
        Deployment plain{seed};
        sim::Random random = sim::Random{seed}.fork(9);
        plain.length_s = 3.0 * hour_s;
        const double peak = between(random, 4.0, 30.0);
        plain.set_peak_load(peak);
        plain.gpu_budget = std::llround(peak * between(random, 1.1, 1.5)) + 2;
        Deployment pooled = plain;
        for (const Role role : roles_in(plain.mode))
            pooled.pools.push_back({{std::string{to_string(role)}, role}, 1.0, plain.startup_s});
        const std::vector<Disturbance> troubles =
            seed % 2 == 0 ? two_bursts(random) : draw_disturbances(plain, seed);
        const Run without = run(plain, troubles);
        const Run with = run(pooled, troubles);
        INFO("seed ", seed, ": ", plain.describe(), ", budget ", plain.gpu_budget);
        CHECK(without.violation + with.violation == "");
        const auto counts = [](const Step& step) {
            return std::pair{step.role.prefill.target, step.role.decode.target};
        };
        const auto parted = std::ranges::mismatch(with.steps, without.steps, {}, counts, counts).in1;
        if (parted != with.steps.end() && std::ranges::any_of(troubles, limits_batches) && tolerated > 0) {
            --tolerated;
            MESSAGE("they part under a batch limit");
            continue;
        }
        CHECK_MESSAGE(parted == with.steps.end(), "they part after ",
                      step_s * static_cast<double>(parted - with.steps.begin()), " s");
    }
}

}  // namespace dynaplan::unattended
