#include "backtest/relief.hpp"

#include <initializer_list>

#include <doctest/doctest.h>

namespace dynaplan::backtest::relief_test {
namespace {

constexpr double hour = 3600.0;
constexpr double interval_s = 5.0;

struct Role {
    Relief relief;
    double error_budget = 0.01;

    // The fleet uses all the relief that it gets, unless `used` says otherwise.
    double run(double seconds, double rps, double missed = 0.0, double used = 1.0) {
        for (int i = 0; i * interval_s < seconds; ++i)
            relief.add({rps * interval_s, missed, used}, interval_s, error_budget);
        return relief.share();
    }
};

TEST_CASE("relief: it takes hours, and leaves a part of the headroom") {
    Role role;
    CHECK(role.run(hour, 100.0) < 0.2);
    CHECK(role.run(5.0 * hour, 100.0) > 0.8);
    CHECK(role.run(100.0 * hour, 100.0) < 1.0);
}

TEST_CASE("relief: a few requests prove nothing, and a higher setting needs more of them") {
    CHECK(Role{}.run(24.0 * hour, 3.0 / hour) < 0.01);
    CHECK(Role{}.run(3.0 * hour, 1.0) > 0.4);
    CHECK(Role{.relief = {}, .error_budget = 1e-4}.run(3.0 * hour, 1.0) < 0.02);
}

TEST_CASE("relief: headroom that the load has never used goes more slowly") {
    CHECK(Role{}.run(6.0 * hour, 100.0, 0.0, 0.0) < 0.5);
}

TEST_CASE("relief: a fleet that others scale proves only what it has done without") {
    const auto after_a_week = [](double used) {
        Relief relief;
        for (int i = 0; i * interval_s < 7.0 * 24.0 * hour; ++i)
            relief.add({.requests = 500.0, .used = used, .follows = false}, interval_s, 0.01);
        return relief.share();
    };
    CHECK(after_a_week(0.0) == 0.0);
    CHECK(after_a_week(0.4) == doctest::Approx(0.4).epsilon(0.01));
}

TEST_CASE("relief: misses take it back before they have spent a quarter of a day's error budget") {
    for (const double missed : {0.02, 0.2, 1.0}) {
        Role role;
        role.run(48.0 * hour, 10.0);
        CHECK(role.run(0.25 * 0.01 * 24.0 * hour / missed, 10.0, missed) == 0.0);
    }
}

TEST_CASE("relief: a breach ends it at once, and each one makes the wait longer") {
    Role role;
    role.run(48.0 * hour, 10.0);
    role.relief.add({.breach = true}, interval_s, role.error_budget);
    CHECK(role.relief.share() == 0.0);
    CHECK(role.run(5.0 * hour, 10.0) == 0.0);
    CHECK(role.run(3.0 * hour, 10.0) > 0.0);
    role.relief.add({.breach = true}, interval_s, role.error_budget);
    CHECK(role.run(8.0 * hour, 10.0) == 0.0);
    CHECK(role.run(12.0 * hour, 10.0) > 0.0);
}

TEST_CASE("relief: it waits until an overspent budget has recovered, and does not wind up") {
    Role role;
    CHECK(role.run(48.0 * hour, 10.0, 1.0) == 0.0);
    CHECK(role.run(12.0 * hour, 10.0) == 0.0);
    CHECK(role.run(12.0 * hour, 10.0) > 0.8);
}

}  // namespace
}  // namespace dynaplan::backtest::relief_test
