#include "replay/decision_differences.hpp"

#include <doctest/doctest.h>

namespace decision_differences_test {

using namespace dynaplan;
using namespace dynaplan::replay;

namespace {

// Both roles start from 2 replicas.
DecisionRow decision(double t, Role role, std::int64_t count) {
    DecisionRow row;
    row.at = at_seconds(t);
    row.ready = {Replicas{2}, Replicas{2}};
    (role == Role::prefill ? row.scale.prefill : row.scale.decode) = Replicas{count};
    return row;
}

constexpr TimePoint end = at_seconds(100.0);

}  // namespace

TEST_CASE("differences: one ends when a role is back at the count that the other run never left") {
    const auto found =
        differences_between({}, {decision(10, Role::prefill, 3), decision(20, Role::prefill, 2)}, end);
    REQUIRE(found.size() == 1);
    CHECK(found[0].from == at_seconds(10));
    CHECK(found[0].until == at_seconds(20));
    CHECK(found[0].before.roles == ScalingTarget{Replicas{2}, Replicas{2}});
    CHECK(found[0].after.roles == ScalingTarget{Replicas{3}, Replicas{2}});
}

TEST_CASE("differences: a repeated decision continues one, and a refused proposal is none") {
    DecisionRow refused = decision(30, Role::decode, 9);
    refused.fate.refused = Refusal::not_ready;
    const auto found =
        differences_between({decision(10, Role::decode, 3), decision(20, Role::decode, 3), refused}, {}, end);
    REQUIRE(found.size() == 1);
    CHECK(found[0].until == end);
    CHECK(found[0].before.roles.decode == Replicas{3});
}

TEST_CASE("differences: the same sum in other pools is one") {
    DecisionRow spot = decision(10, Role::decode, 3);
    DecisionRow reserved = spot;
    spot.scale.pools = {{"spot", Replicas{3}}, {"reserved", Replicas{0}}};
    reserved.scale.pools = {{"spot", Replicas{0}}, {"reserved", Replicas{3}}};
    CHECK(differences_between({spot}, {spot}, end).empty());
    CHECK(differences_between({spot}, {reserved}, end).size() == 1);
}

}  // namespace decision_differences_test
