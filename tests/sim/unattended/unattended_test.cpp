// UNATTENDED_FIRST is the first seed, and UNATTENDED_SEEDS their number. UNATTENDED_TIMELINE=SECONDS prints
// each run at that interval.
#include <cstdint>
#include <cstdlib>
#include <iostream>
#include <numeric>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "rules.hpp"

namespace dynaplan::unattended {

namespace {

std::uint64_t setting(const char* name, std::uint64_t fallback) {
    const char* text = std::getenv(name);
    return text != nullptr ? std::stoull(text) : fallback;
}

std::string summary(std::uint64_t seed, const Deployment& deployment, const Run& run,
                    const std::vector<std::string>& broken) {
    std::string line = "seed " + std::to_string(seed) + " | " + deployment.describe();
    for (const Disturbance& d : run.disturbances) line += " | " + d.describe();
    for (const std::string& rule : broken) line += " | BROKE " + rule;
    return line;
}

void check(const std::vector<std::uint64_t>& seeds) {
    const auto timeline_s = static_cast<double>(setting("UNATTENDED_TIMELINE", 0));
    std::uint64_t failed = 0;
    Run twin;
    std::optional<std::uint64_t> twin_seed;
    for (const std::uint64_t seed : seeds) {
        const Deployment deployment{seed / seeds_per_twin};
        if (std::exchange(twin_seed, deployment.seed) != deployment.seed) twin = run(deployment, {});
        const std::vector<Disturbance> disturbances = draw_disturbances(deployment, seed);
        const auto hopeless = [&](const Run& so_far) { return has_run_away(deployment, so_far, twin); };
        const Run disturbed = disturbances.empty() ? twin : run(deployment, disturbances, hopeless);

        std::vector<std::string> broken = broken_rules_of_twin(deployment, twin);
        for (const std::string& rule : broken_rules(deployment, disturbed, twin)) broken.push_back(rule);
        if (timeline_s > 0.0) print_timeline(std::cout, deployment, disturbed, twin, timeline_s);
        if (timeline_s > 0.0 || !broken.empty())
            std::cout << summary(seed, deployment, disturbed, broken) << std::endl;
        if (broken.empty()) continue;
        ++failed;
        std::cout << "    UNATTENDED_FIRST=" << seed
                  << " UNATTENDED_SEEDS=1 UNATTENDED_TIMELINE=300 build/tests/sim/unattended_test -tc='a "
                     "disturbed*'\n";
    }
    CHECK_MESSAGE(failed == 0, failed, " of ", seeds.size(), " seeds failed");
}

}  // namespace

TEST_CASE("a disturbed fleet stays bounded, is cured if it can be, and returns to its twin") {
    std::vector<std::uint64_t> seeds(setting("UNATTENDED_SEEDS", 100));
    std::iota(seeds.begin(), seeds.end(), setting("UNATTENDED_FIRST", 0));
    check(seeds);
}

TEST_CASE("rare combinations keep the rules too") {
    check({
        144,   // a trial at night, on idle engines
        175,   // one trial follows another
        248,   // the same, after a trial without a verdict
        340,   // a gauge flaps at every second reading
        351,   // a limit per replica is lifted after hours of equal batches
        479,   // the suspect role changes in the first seconds
        717,   // the load returns in the morning, behind a quota
        819,   // the only prefill engine freezes
        1027,  // a limit per replica outlasts what was learned
        1420,  // a symptom returns below the learned limit
        1696,  // a short limit of the whole router
        1784,  // a failed trial has grown both roles
        1849,  // one role is at its maximum during a trial
        1879,  // a gateway releases its queue at once
    });
}

}  // namespace dynaplan::unattended
