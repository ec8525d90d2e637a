#include <doctest/doctest.h>

#include "plan/pipeline/facts/breach_watch.hpp"

namespace dynaplan::plan::pipeline::breach_test {
namespace {

TEST_CASE("breach: one that has been severe counts until it ends") {
    BreachWatch stage;
    Demand demand;
    demand.measured = true;
    RoleTick tick;
    const auto counts = [&](bool breach, bool severe) {
        tick.now += Seconds{2.0};
        tick.fleet.breach = breach;
        tick.fleet.severe = severe;
        return stage.observe(demand, tick);
    };
    CHECK(!counts(true, false));
    CHECK(counts(true, true));
    CHECK(counts(true, false));
    CHECK(!counts(false, false));
    CHECK(!counts(true, false));
}

}  // namespace
}  // namespace dynaplan::plan::pipeline::breach_test
