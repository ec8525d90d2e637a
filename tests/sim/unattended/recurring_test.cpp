// UNATTENDED_FIRST is the first seed, and UNATTENDED_RECURRING_SEEDS their number.
#include <cstdint>
#include <iostream>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "recurring_rules.hpp"
#include "setting.hpp"

namespace dynaplan::unattended {

TEST_CASE("recurring symptoms, bursts and restarts leave the fleet bounded, in time, and like its twin") {
    const std::uint64_t first = setting("UNATTENDED_FIRST", 0);
    const std::uint64_t seeds = setting("UNATTENDED_RECURRING_SEEDS", 60);
    std::uint64_t failed = 0;
    Run twin;
    for (std::uint64_t seed = first; seed < first + seeds; ++seed) {
        const RecurringCase c = RecurringCase::of_seed(seed);
        if (seed == first || seed % seeds_per_twin == 0) twin = run(c.deployment(), {});
        const RecurringRules rules{c, twin};
        const Run disturbed = rules.run_case();
        CHECK(twin.violation + disturbed.violation == "");
        const std::vector<std::string> broken = rules.broken(disturbed);
        if (broken.empty()) continue;
        ++failed;
        std::cout << "seed " << seed << " | " << c.deployment().describe();
        for (const Disturbance& d : c.disturbances()) std::cout << " | " << d.describe();
        for (const std::string& rule : broken) std::cout << " | BROKE " << rule;
        std::cout << "\n    build/tests/sim/unattended_search --case " << c.text() << '\n' << std::flush;
    }
    CHECK_MESSAGE(failed <= tolerated_failures(seeds, 0.03), failed, " of ", seeds, " seeds failed");
}

TEST_CASE("recurring: a limit that pauses every two minutes teaches no limit per replica") {
    const RecurringCase c = RecurringCase::parse(
        "trouble=concurrency_limit,restarts=none,fleet=190678,load=3.06,startup_s=40."
        "4,startup_spread=0.178,"
        "wander=0.17,memory_s=122,strength=0.973,length=1.92,period=3,irregularity=0,"
        "queue_s=0,restart_s=169");
    const Run twin = run(c.deployment(), {});
    const RecurringRules rules{c, twin};
    CHECK(rules.mean(rules.run_case()).holds());
}

}  // namespace dynaplan::unattended
