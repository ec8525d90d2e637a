// LIVENESS_SEEDS sets the number of seeds, and LIVENESS_FIRST the first one. LIVENESS_TIMELINE=SECONDS adds
// the explanations at that interval to the log of a failing seed.
#include <algorithm>
#include <cstdlib>

#include <doctest/doctest.h>

#include "explain/model_conditions.hpp"
#include "run.hpp"

namespace liveness_test {

using namespace dynaplan;

namespace {

std::uint64_t setting(const char* name, std::uint64_t fallback) {
    const char* text = std::getenv(name);
    return text != nullptr ? std::stoull(text) : fallback;
}

}  // namespace

TEST_CASE("the planner makes progress under any mix of faults, and converges after them") {
    const std::uint64_t first = setting("LIVENESS_FIRST", 0);
    const std::uint64_t seeds = setting("LIVENESS_SEEDS", 200);
    const auto timeline_s = static_cast<int>(setting("LIVENESS_TIMELINE", 0));
    std::set<Reason> refusals;
    std::int64_t overloaded_s = 0;
    std::set<std::uint64_t> chosen;
    // These have found faults that are rare.
    if (first == 0)
        chosen = {218,  261,  329,  573,  629,  756,  1016, 1153, 3367,
                  3911, 6011, 6083, 6425, 6675, 7722, 7739, 9174, 9651};
    for (std::uint64_t seed = first; seed < first + seeds; ++seed) chosen.insert(seed);
    for (const std::uint64_t seed : chosen) {
        const liveness::Player play_faulty = liveness::start(seed, true, timeline_s);
        const liveness::Player play_calm = liveness::start(seed, false, timeline_s);
        liveness::Outcome faulty;
        liveness::Outcome calm;
        std::int64_t apart = 0;
        // Most runs converge early. What the faults have taught the policy ends within hours.
        for (const int end_s : {2700, 5400, 18000}) {
            faulty = play_faulty(end_s);
            calm = play_calm(end_s);
            apart = std::max(std::abs(faulty.ready.prefill - calm.ready.prefill),
                             std::abs(faulty.ready.decode - calm.ready.decode));
            if (apart <= 1 || !faulty.violation.empty() || !calm.violation.empty()) break;
        }
        INFO("seed ", seed, "\n", faulty.log, "without faults:\n", calm.log);
        const std::string violation = faulty.violation + calm.violation;
        CHECK_MESSAGE(violation.empty(), "violated: ", violation);
        if (violation.empty()) CHECK(apart <= 1);
        refusals.insert(faulty.refusals.begin(), faulty.refusals.end());
        overloaded_s += faulty.overloaded_s;
    }
    CHECK(overloaded_s > 0);

    // Each refusal becomes a condition, and so an alert.
    for (const Reason reason : refusals) {
        const PlannerConfig config;
        DiagnosticsReport report;
        report.why.role.decode.emplace();
        const auto found = explain::conditions_of(
            {.config = config, .report = &report, .holds = {{Role::decode, reason, {}, {}}}});
        CHECK_MESSAGE(explain::headline(found) != nullptr, "no condition names ",
                      std::string{to_string(reason)});
    }
}

}  // namespace liveness_test
