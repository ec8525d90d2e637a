// Both roles under a budget that is too small at times. UNATTENDED_FIRST is the first seed, and
// UNATTENDED_POOL_SEEDS their number.
#include <algorithm>
#include <cmath>
#include <cstdint>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "rules.hpp"
#include "setting.hpp"
#include "span.hpp"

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

}  // namespace

TEST_CASE("pools: one for each role serves as no pools do, within a short budget") {
    const std::uint64_t first = setting("UNATTENDED_FIRST", 0);
    const std::uint64_t seeds = setting("UNATTENDED_POOL_SEEDS", 30) / 2;
    std::uint64_t worse = 0;
    double replicas_with = 0.0;
    double replicas_without = 0.0;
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
        const std::vector<Disturbance> bursts = two_bursts(random);
        const Run without = run(plain, bursts);
        const Run with = run(pooled, bursts);
        INFO("seed ", seed, ": ", plain.describe(), ", budget ", plain.gpu_budget);
        CHECK(without.violation + with.violation == "");
        const Span after = span_of(with, 2.0 * hour_s, plain.length_s);
        worse += after.percent_in_time(with) < after.percent_in_time(without) - 2.0 ? 1U : 0U;
        for (const Role role : roles_in(plain.mode)) {
            const double usual = after.mean_target(without, role);
            CHECK(std::abs(after.mean_target(with, role) - usual) <= std::max(2.0, 0.15 * usual));
            replicas_with += after.mean_target(with, role);
            replicas_without += usual;
        }
    }
    // The two measure start-up times apart, so single runs part ways by chance.
    CHECK(worse <= tolerated_failures(seeds, 0.01));
    CHECK(replicas_with == doctest::Approx(replicas_without).epsilon(0.03));
}

}  // namespace dynaplan::unattended
