// UNATTENDED_FIRST is the first seed, and UNATTENDED_RECURRING_SEEDS their number.
#include <cstdint>
#include <iostream>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "broken_seeds.hpp"
#include "recurring_rules.hpp"
#include "setting.hpp"

namespace dynaplan::unattended::recurring_test {

namespace {

void check_case(Figure (RecurringRules::*rule)(const Run&) const, const char* text, double slack = 1.0) {
    const RecurringCase c = RecurringCase::parse(text);
    Deployment deployment = c.deployment();
    deployment.length_s = recurs_until_s;
    const Run twin = run(deployment, {});
    const RecurringRules rules{c, twin};
    const Figure figure = (rules.*rule)(rules.run_case());
    CHECK_MESSAGE(figure.value <= slack * figure.allowed, figure.describe());
}

}  // namespace

// It prints and counts the seeds that break a bound.
TEST_CASE("recurring symptoms, bursts and restarts leave the decisions valid and the state sound") {
    const std::uint64_t first = setting("UNATTENDED_FIRST", 0);
    const std::uint64_t seeds = setting("UNATTENDED_RECURRING_SEEDS", 60);
    std::uint64_t broken_seeds = 0;
    Run twin;
    for (std::uint64_t seed = first; seed < first + seeds; ++seed) {
        const RecurringCase c = RecurringCase::of_seed(seed);
        if (seed == first || seed % seeds_per_twin == 0) twin = run(c.deployment(), {});
        const RecurringRules rules{c, twin};
        const Run disturbed = rules.run_case();
        CHECK(twin.violation + disturbed.violation == "");
        const std::vector<std::string> broken = rules.broken(disturbed);
        if (broken.empty()) continue;
        ++broken_seeds;
        std::cout << "seed " << seed << " | " << c.deployment().describe();
        for (const Disturbance& d : c.disturbances()) std::cout << " | " << d.describe();
        for (const std::string& rule : broken) std::cout << " | BROKE " << rule;
        std::cout << "\n    build/tests/sim/unattended_search --case " << c.text() << '\n' << std::flush;
    }
    check_broken_seeds(broken_seeds, seeds);
}

TEST_CASE("recurring: a limit that pauses every two minutes teaches no limit per replica") {
    check_case(&RecurringRules::mean,
               "trouble=concurrency_limit,restarts=none,fleet=190678,load=3.06,startup_s=40.4,"
               "startup_spread=0.178,wander=0.17,memory_s=122,strength=0.973,length=1.92,period=3,"
               "irregularity=0,queue_s=0,restart_s=169");
}

TEST_CASE("recurring: a limit that the engines pass between its episodes is no limit per replica") {
    check_case(&RecurringRules::mean,
               "trouble=concurrency_limit,restarts=none,fleet=236917,load=12,startup_s=30,"
               "startup_spread=0.0134,wander=0.115,memory_s=162,strength=0.614,length=1.58,period=3.19,"
               "irregularity=0.00897,queue_s=13.4,restart_s=508");
}

TEST_CASE("recurring: a breach that recurs within the window keeps no replicas") {
    check_case(&RecurringRules::mean,
               "trouble=concurrency_limit,restarts=none,fleet=277090,load=10.6,startup_s=50,"
               "startup_spread=0.3,wander=0.129,memory_s=184,strength=0.662,length=0.958,period=3.42,"
               "irregularity=0.0237,queue_s=0,restart_s=814");
}

TEST_CASE("recurring: a batch limit that the batches have passed keeps no replicas") {
    check_case(&RecurringRules::mean,
               "trouble=concurrency_limit,restarts=once,fleet=895284,load=2.66,startup_s=228,"
               "startup_spread=0.0604,wander=0.0099,memory_s=357,strength=0.634,length=2.2,period=3.28,"
               "irregularity=0.183,queue_s=12.3,restart_s=292");
}

TEST_CASE("recurring: late requests do not confirm the limit of a trial for rejections") {
    check_case(&RecurringRules::mean,
               "trouble=rate_limit,restarts=none,fleet=401944,load=12,startup_s=99.4,"
               "startup_spread=0.0211,wander=0,memory_s=112,strength=0.86,length=1.28,period=31.5,"
               "irregularity=0,queue_s=0,restart_s=284");
}

TEST_CASE("recurring: the late requests of a released queue begin no trial") {
    check_case(&RecurringRules::mean,
               "trouble=rate_limit,restarts=once,fleet=249577,load=12,startup_s=36,startup_spread=0.0397,"
               "wander=0,memory_s=283,strength=0.306,length=2.3,period=5.16,irregularity=0.498,"
               "queue_s=19.4,restart_s=848");
}

TEST_CASE("recurring: the fleet does not shrink to what a short quota admits") {
    constexpr double slack =
        4.0 / 3.0;  // 4% may miss where the rule allows 3%: no predictor foresees the quota's end
    check_case(&RecurringRules::misses,
               "trouble=quota,restarts=none,fleet=639155,load=3.89,startup_s=102,startup_spread=0.174,"
               "wander=0.018,memory_s=306,strength=0.985,length=2.44,period=4.55,irregularity=0.2,"
               "queue_s=0,restart_s=166",
               slack);
}

}  // namespace dynaplan::unattended::recurring_test
