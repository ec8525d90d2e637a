#include "plan/fleet/startup_meter.hpp"

#include <doctest/doctest.h>

#include "core/archive.hpp"

namespace startup_meter_test {

using namespace dynaplan;
using namespace dynaplan::plan;

namespace {

void order(StartupMeter& m, std::int64_t target, double at) {
    m.ordered(Replicas{target}, Replicas{2}, at_seconds(at));
}

}  // namespace

TEST_CASE("start-up: orders that follow each other are measured each by itself") {
    StartupMeter m;
    order(m, 3, 100.0);
    order(m, 5, 160.0);
    CHECK(m.waiting(at_seconds(200.0)) == Seconds{100.0});
    m.counted(Replicas{2}, true, at_seconds(300.0));
    CHECK_FALSE(m.measured());
    m.counted(Replicas{3}, true, at_seconds(400.0));
    CHECK(m.measured() == Seconds{300.0});
    m.counted(Replicas{5}, true, at_seconds(470.0));
    CHECK(m.measured() == Seconds{310.0});
    CHECK(m.waiting(at_seconds(500.0)) == Seconds{0.0});
}

TEST_CASE("start-up: what was taken back is not waited for, engines that are heard again did not start") {
    StartupMeter m;
    order(m, 3, 100.0);
    order(m, 6, 160.0);
    order(m, 4, 200.0);  // two of the three are not wanted any more
    m.counted(Replicas{3}, true, at_seconds(210.0));
    CHECK(m.measured() == Seconds{110.0});
    CHECK(m.waiting(at_seconds(260.0)) == Seconds{100.0});
    m.counted(Replicas{4}, false, at_seconds(300.0));
    CHECK(m.measured() == Seconds{110.0});
    order(m, 2, 400.0);
    CHECK(m.waiting(at_seconds(500.0)) == Seconds{0.0});
}

TEST_CASE("start-up: a slow start is forgotten after hours, once quicker ones have followed it") {
    StartupMeter m;
    const auto start = [&](double at, double seconds) {
        order(m, 3, at);
        m.counted(Replicas{3}, true, at_seconds(at + seconds));
        m.expire(at_seconds(at + seconds));
    };
    start(0.0, 900.0);
    SUBCASE("it counts for as long as too few have followed") {
        start(3600.0, 120.0);
        m.expire(at_seconds(1e6));
        CHECK(m.high() == Seconds{900.0});
    }
    SUBCASE("also if the last of them is long ago") {
        for (const double at : {1000.0, 2000.0, 3000.0}) start(at, 120.0);
        m.expire(at_seconds(4.0 * 3600.0));
        CHECK(m.high() == Seconds{900.0});
        m.expire(at_seconds(7.0 * 3600.0));
        CHECK(m.high() == Seconds{120.0});
    }
    SUBCASE("the starts that an earlier release stored age from the upgrade") {
        StateWriter out{0, Layout::prefixed};
        std::vector<std::pair<Replicas, TimePoint>> open;
        std::optional<Seconds> measured{120.0};
        std::vector<Seconds> recent{Seconds{900.0}, Seconds{120.0}, Seconds{120.0}, Seconds{120.0}};
        out(open, measured, recent);
        const std::string bytes = out.take();
        StateReader in{bytes, Layout::prefixed};
        m = {};
        m.archive(in);
        m.expire(at_seconds(1e6));
        CHECK(m.high() == Seconds{900.0});
        m.expire(at_seconds(1e6 + 7.0 * 3600.0));
        CHECK(m.high() == Seconds{120.0});
    }
}

TEST_CASE("start-up meter: beside missing replicas, only a start that takes longer than usual counts") {
    for (const double seconds : {20.0, 500.0}) {
        plan::StartupMeter m;
        m.ordered_beside_missing(Replicas{3}, Seconds{120.0}, at_seconds(0.0));
        m.counted(Replicas{2}, true, at_seconds(10.0));
        m.counted(Replicas{3}, true, at_seconds(seconds));
        CHECK(m.high() == (seconds > 120.0 ? std::optional{Seconds{seconds}} : std::nullopt));
    }
}

}  // namespace startup_meter_test
