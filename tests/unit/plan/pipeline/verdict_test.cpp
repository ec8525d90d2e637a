// The verdict on a trial, from the samples before and after its replicas.
#include <doctest/doctest.h>

#include "plan/pipeline/trials/verdict.hpp"

namespace dynaplan::plan::pipeline::verdict_test {
namespace {

// A minute in which the replicas serve this many of 100 requests/s, and the rest is rejected. Each could
// serve 10.
TrialSample serving(double replicas, double served) {
    const double level = 1.0 - served / 100.0;
    return {.replicas = replicas,
            .requests = 6000.0,
            .work = served,
            .utilization = served / replicas / 10.0,
            .level = level,
            .peak = level,
            .gone = level <= 0.0,
            .complete = true};
}

constexpr TrialHistory level_load{.symptom = Symptom::rejections, .calm_work = 100.0};

TEST_CASE("verdict: replicas that are as full as the others, and serve more, have helped") {
    CHECK(verdict_of(serving(10, 50), serving(15, 75), level_load) == Verdict::helped);
    CHECK(verdict_of(serving(10, 50), serving(15, 50), level_load) == Verdict::did_not_help);
}

TEST_CASE("verdict: a symptom that ends proves nothing by itself") {
    const TrialSample before = serving(10, 70);
    const TrialSample after = serving(16, 100);
    CHECK(verdict_of(before, after, level_load) == Verdict::unknown);
    CHECK(verdict_of(before, after, {.symptom = Symptom::rejections}) == Verdict::unknown);
    CHECK(verdict_of(before, after, {.symptom = Symptom::rejections, .calm_work = 70.0}) == Verdict::helped);

    TrialHistory returned = level_load;
    returned.stayed_away = true;
    CHECK(verdict_of(before, after, returned) == Verdict::helped);
    // The engines are fuller without the symptom than they were with it.
    CHECK(verdict_of(before, serving(11, 100), returned) == Verdict::unknown);
}

TEST_CASE("verdict: no replica, a cut order, an overload or too little time is no failure") {
    const TrialSample before = serving(10, 50);
    CHECK(verdict_of(before, before, level_load) == Verdict::unknown);
    CHECK(verdict_of(before, {}, level_load) == Verdict::unknown);

    TrialSample after = serving(15, 50);
    TrialHistory refused = level_load;
    refused.refused = true;
    CHECK(verdict_of(before, after, refused) == Verdict::unknown);
    after.overloaded = true;
    CHECK(verdict_of(before, after, level_load) == Verdict::unknown);
    after = serving(15, 50);
    after.complete = false;
    CHECK(verdict_of(before, after, level_load) == Verdict::unknown);
}

TEST_CASE("verdict: a symptom that the engines have passed needs no replica to fail") {
    TrialHistory passed = level_load;
    passed.came_and_went = true;
    CHECK(verdict_of(serving(10, 50), {}, passed) == Verdict::did_not_help);
    CHECK(verdict_of(serving(10, 50), serving(15, 75), passed) == Verdict::did_not_help);
}

TEST_CASE("verdict: a load that rises behind a small quota is no help") {
    TrialSample after = serving(12, 98);
    after.work *= 1.2;
    after.utilization *= 1.2;
    CHECK(verdict_of(serving(10, 98), after, level_load) == Verdict::did_not_help);
}

}  // namespace
}  // namespace dynaplan::plan::pipeline::verdict_test
