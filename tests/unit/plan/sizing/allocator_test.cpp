#include "plan/sizing/allocator.hpp"

#include <algorithm>
#include <cmath>
#include <numeric>
#include <random>
#include <vector>

#include <doctest/doctest.h>

namespace dynaplan::plan::allocator_test {
namespace {

using Shares = std::vector<double>;

Claim needing(double present, double held = 0.0, double weight = 1.0) {
    return {{0.0, present, present, present}, 1.0, held, weight};
}

Shares shares(double budget, const std::vector<Claim>& claims) { return allocate(budget, claims); }

TEST_CASE("allocate: a higher tier takes from a lower one, whatever its weight and whoever holds the GPUs") {
    const Claim waiting{{1, 2, 3, 8}, 1.0, 8.0, 100.0};
    CHECK(shares(12, {waiting, needing(9)}) == Shares{3, 9});
    CHECK(shares(11, {waiting, needing(9)}) == Shares{2, 9});
    CHECK(shares(20, {waiting, needing(9)}) == Shares{8, 9});
    CHECK(shares(3, {{{2, 2, 2, 2}, 1.0, 0.0, 1e-3}, needing(9, 9, 1e3)}) == Shares{2, 1});
}

TEST_CASE("allocate: equal weights are equally short, and a large claim loses no rank") {
    CHECK(shares(12, {needing(4), needing(20)}) == Shares{2, 10});
    CHECK(shares(16, {needing(15, 12, 10), needing(4, 4)}) == Shares{15, 1});
    CHECK(shares(16, {needing(60, 12, 10), needing(4, 4)}) == Shares{15, 1});
}

TEST_CASE("allocate: small differences move nothing") {
    CHECK(shares(20, {needing(19, 10), needing(19, 10, 1.1)}) == Shares{10, 10});
    CHECK(shares(20, {needing(19, 10), needing(23, 10)}) == Shares{10, 10});
    CHECK(shares(4, {needing(4, 3), needing(2, 1)}) == Shares{3, 1});
}

TEST_CASE("allocate: what is too little for a large replica goes to a small one") {
    CHECK(shares(15, {{{0, 16, 16, 16}, 8.0}, needing(20)}) == Shares{8, 7});
}

TEST_CASE("allocate: extreme weights and claims keep the budget") {
    CHECK(shares(10, {needing(8, 8, 0.0), needing(8, 0, 1e308)}) == Shares{2, 8});
    const Shares huge = shares(1e12, {needing(1e15), needing(1e15)});
    CHECK(huge.front() + huge.back() == 1e12);
    CHECK(shares(-1, {needing(3)}) == Shares{0});
}

TEST_CASE("allocate: no GPU that a claim could use is left, or goes to a lower tier") {
    std::mt19937 engine{3};  // NOLINT(cert-msc32-c,cert-msc51-cpp): the test is seeded
    const auto below = [&](unsigned n) { return static_cast<double>(engine() % n); };
    for (int round = 0; round < 3000; ++round) {
        std::vector<Claim> claims(1 + engine() % 6);
        for (Claim& claim : claims) {
            claim.replica = 1.0 + below(4);
            double sum = 0.0;
            for (double& tier : claim.up_to) tier = sum += claim.replica * below(5);
            claim.held = claim.replica * below(12);
            claim.weight = std::exp(below(5));
        }
        const double budget = below(80);
        const Shares granted = allocate(budget, claims);
        CAPTURE(round);
        REQUIRE(std::reduce(granted.begin(), granted.end()) <= budget);
        for (const Tier tier : {minimum_tier, present_tier, forecast_tier, reserve_tier}) {
            double elsewhere = budget;  // free, or in a lower tier
            for (std::size_t i = 0; i < claims.size(); ++i)
                elsewhere -= std::min(granted[i], claims[i].up_to[tier]);
            for (std::size_t i = 0; i < claims.size(); ++i) {
                REQUIRE(std::fmod(granted[i], claims[i].replica) == 0.0);
                REQUIRE((granted[i] >= claims[i].up_to[tier] || elsewhere < claims[i].replica));
            }
        }
    }
}

}  // namespace
}  // namespace dynaplan::plan::allocator_test
