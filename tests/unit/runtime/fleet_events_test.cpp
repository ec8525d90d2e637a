#include "runtime/fleet_events.hpp"

#include <doctest/doctest.h>

#include "runtime/fixtures.hpp"

namespace dynaplan::runtime::fleet_events_test {
namespace {

TEST_CASE("fleet events: a warning comes once for each episode, and again before Kubernetes deletes it") {
    const explain::Conditions found{
        {explain::ConditionType::scaling_does_not_help, "Scaling does not help."}};
    FleetWarnings warnings;
    REQUIRE(warnings.update(found, at_seconds(0.0)).size() == 1);
    std::size_t repeats = 0;
    for (int minute = 1; minute <= 40; ++minute)
        repeats += warnings.update(minute % 2 == 0 ? found : explain::Conditions{}, at_seconds(60.0 * minute))
                       .size();
    CHECK(repeats == 1);
    CHECK(warnings.update({}, at_seconds(2800.0)).empty());
    CHECK(warnings.update(found, at_seconds(2805.0)).size() == 1);
}

TEST_CASE("fleet events: an ordinary start and a few late requests get no Event") {
    explain::Conditions found{{explain::ConditionType::targets_missed},
                              {explain::ConditionType::replicas_starting}};
    CHECK(FleetWarnings{}.update(found, at_seconds(0.0)).empty());
    found.front().severity = explain::Severity::critical;
    CHECK(FleetWarnings{}.update(found, at_seconds(0.0)).size() == 1);
}

TEST_CASE("fleet events: a change has the cause from the time of its decision") {
    Rig rig;
    FleetEvents events{rig.service};
    rig.service.on_change = [&] { events.look(); };
    rig.service.start(true);
    rig.run(22.0, {"1"}, 280'000);
    rig.run(23.0, {"1"}, 600'000);
    const auto message = [&] { return events.scaled(Role::decode, "", Replicas{1}, Replicas{2}).message; };
    const std::string decided = message();
    CHECK(decided.starts_with("Scaled decode from 1 to 2 replicas (decision 0, scale_up): "));
    rig.run(33.0, {"1"}, 280'000);
    CHECK(message() == decided);
}

TEST_CASE("fleet events: a manual change that is cut is named, also if the write is seen before its answer") {
    PlannerConfig config = decode_config();
    config.max_gpu_budget = 1;
    Rig rig{config};
    FleetEvents events{rig.service};
    rig.service.on_change = [&] { events.look(); };
    rig.service.start(true);
    rig.run(22.0, {"1", "2"}, 280'000);
    const auto warns = [&](std::initializer_list<int> seen, int from, int to) {
        for (const int count : seen) events.observe({Role::decode, Replicas{count}, Replicas{count}});
        return events.scaled(Role::decode, "", Replicas{from}, Replicas{to}).warning;
    };
    CHECK(warns({1, 2}, 2, 1));
    CHECK(warns({2, 1}, 2, 1));
    CHECK_FALSE(warns({2}, 1, 2));  // the planner's own
    CHECK_FALSE(warns({2}, 2, 1));
}

}  // namespace
}  // namespace dynaplan::runtime::fleet_events_test
