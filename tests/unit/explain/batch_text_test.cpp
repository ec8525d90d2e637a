#include "explain/batch_text.hpp"

#include <doctest/doctest.h>

namespace dynaplan::explain::batch_text_test {
namespace {

TEST_CASE("batch text: a backlog that leaves its lease unused for a minute is warned of") {
    BatchResult batch{.dispatchers = {{.name = "nightly", .limit = 11, .backlog = 8000}}};
    DispatcherResult& d = batch.dispatchers.front();
    UnusedLeases unused;
    double now = 1000.0;
    const auto warnings_after = [&](int ticks) {
        for (int tick = 0; tick < ticks; ++tick) unused.see(batch, at_seconds(now += 5.0));
        return batch_warnings(batch, unused);
    };
    CHECK(warnings_after(12).empty());
    SUBCASE("it sends nothing") {
        d.backlog = 9000;
        REQUIRE(warnings_after(1).size() == 1);
        CHECK(warnings_after(0).front().find("leaves its lease unused") != std::string::npos);
        d.in_flight = 1;
        CHECK(warnings_after(1).empty());
    }
    SUBCASE("its requests end between two ticks") {
        d.backlog = 7999;
        CHECK(warnings_after(12).empty());
    }
    SUBCASE("nothing is spare") {
        d.limit = 0;
        CHECK(warnings_after(100).empty());
    }
    SUBCASE("it has no backlog") {
        d.backlog.reset();
        CHECK(warnings_after(100).empty());
    }
}

TEST_CASE("batch text: the backlog of a dispatcher that has gone has no end") {
    const BatchResult batch{
        .dispatchers = {{.name = "nightly", .fault = DispatcherFault::expired, .backlog = 8000}}};
    CHECK(backlog_notes(batch).at(0) == "The dispatcher 'nightly' last had a backlog of 8000 requests.");
}

}  // namespace
}  // namespace dynaplan::explain::batch_text_test
