// UNATTENDED_FIRST is the first seed, and UNATTENDED_SEEDS their number. UNATTENDED_TIMELINE=SECONDS prints
// each run at that interval.
#include <cstdint>
#include <cstdlib>
#include <iostream>
#include <string>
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

}  // namespace

TEST_CASE("a disturbed fleet stays bounded, is cured if it can be, and returns to its twin") {
    const std::uint64_t first = setting("UNATTENDED_FIRST", 0);
    const std::uint64_t end = first + setting("UNATTENDED_SEEDS", 100);
    const auto timeline_s = static_cast<double>(setting("UNATTENDED_TIMELINE", 0));
    std::uint64_t failed = 0;
    Run twin;
    for (std::uint64_t seed = first; seed < end; ++seed) {
        const Deployment deployment{seed / seeds_per_twin};
        if (seed == first || seed % seeds_per_twin == 0) twin = run(deployment, {});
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
    CHECK_MESSAGE(failed == 0, failed, " of ", end - first, " seeds failed");
}

}  // namespace dynaplan::unattended
