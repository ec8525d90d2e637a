// What the default policy keeps through quiet times and outages, and what it lets go.
#include <cmath>
#include <cstdint>

#include <doctest/doctest.h>

#include "fluid_fleet.hpp"

using namespace dynaplan;
using namespace dynaplan::fluid;

namespace {

// One request of a few tokens on an idle engine.
void run_check(Rig& rig, std::size_t engine, double tokens) {
    FpmArrived report = rig.pass(engine, 1.0, rig.sample.pass_s(1.0));
    report.totals = PassTotals{.passes = tokens,
                               .seconds = tokens * rig.sample.pass_s(1.0),
                               .requests = 1.0,
                               .decodes = tokens,
                               .kv_tokens = tokens};
    rig.feed(report);
}

// The engines idle, and each gets a check every `every_s`.
void idle_with_checks(Rig& rig, double seconds, double every_s, double tokens,
                      const std::function<void()>& also) {
    rig.run(seconds, [&] {
        const bool due = std::fmod(rig.now + 0.5, every_s) < 1.0;
        for (std::size_t i = 0; i < rig.engines.size(); ++i)
            due ? run_check(rig, i, tokens) : rig.scrape(i, 0.0);
        also();
    });
}

void count_arrivals(Rig& rig, double arrived) {
    rig.feed(UnservedObserved{Seconds{tick_s}, {std::nullopt, 0.0}, 0.0, arrived, true});
}

}  // namespace

TEST_CASE("memory: a night of health checks does not change what a scheduled request costs") {
    const Sample s{11, 3};
    Fleet fleet{s};
    fleet.serve(2.0, 1800.0);
    fleet.feed(
        ScheduleSet{{{"office", at_seconds(30'000.0), at_seconds(40'000.0), {}, 10.0 * s.capacity()}}});
    idle_with_checks(fleet, 28'200.0, 30.0, 20.0, [] {});
    INFO(fleet.history());
    CHECK(fleet.ready() >= 10);
    CHECK(fleet.ready() <= 13);
}

TEST_CASE("memory: the margin of a new planner builds up while it measures the noise of the load") {
    Fleet fleet{Sample{13, 40}};
    const auto share_after = [&](double seconds) {
        fleet.serve(30.0, seconds);
        const Stages& stages = fleet.ticks.back().stages;
        return *stages.demand.margin /
               (*stages.capacity.gain * *stages.demand.forecast_error * *stages.demand.load);
    };
    CHECK(share_after(30.0) < 0.3);
    CHECK(share_after(120.0) == doctest::Approx(1.0));
}

TEST_CASE("memory: target_utilization and scale_down_window_s fix their part of the tuning") {
    Fleet fleet{Sample{13, 40}};
    fleet.feed(ConfigChanged{{{"target_utilization", 80.0}, {"scale_down_window_s", 45.0}}});
    fleet.serve(20.0, 3600.0);
    const Stages& stages = fleet.ticks.back().stages;
    CHECK(stages.capacity.gain.value() == doctest::Approx(1.5).epsilon(0.01));
    CHECK(stages.tuning.value().margin ==
          doctest::Approx(1.5 * stages.demand.forecast_error.value()).epsilon(0.002));
    CHECK(stages.tuning.value().window == Seconds{45.0});
}

TEST_CASE("memory: health checks do not keep a role from zero, and real work does") {
    for (const double tokens : {1.0, 100.0}) {
        const Sample s{12, 2};
        PlannerConfig config = s.config();
        config.min_endpoint = 0;
        Fleet fleet{s, config};
        fleet.serve(1.0, 300.0, [&] { count_arrivals(fleet, fleet.arrived); });
        idle_with_checks(fleet, 1800.0, 10.0, tokens, [&] { count_arrivals(fleet, 0.0); });
        CHECK(fleet.target == (tokens > 1.0 ? 1 : 0));
    }
}

TEST_CASE("memory: a role wakes with the replicas for the arrival rate, and a trickle gets one") {
    for (const double load : {0.02, 4.0}) {
        const Sample s{13, 2};
        PlannerConfig config = s.config();
        config.min_endpoint = 0;
        Fleet fleet{s, config};
        fleet.serve(1.0, 300.0, [&] { count_arrivals(fleet, fleet.arrived); });
        idle_with_checks(fleet, 1800.0, 10.0, 1.0, [&] { count_arrivals(fleet, 0.0); });
        REQUIRE(fleet.target == 0);
        double waiting = 0.0;
        fleet.run(25.0, [&] {
            waiting += load * s.capacity() * tick_s;
            fleet.feed(UnservedObserved{Seconds{tick_s}, {std::nullopt, std::ceil(waiting)}, 0.0, 1.0, true});
        });
        CHECK(static_cast<double>(fleet.target) >= load);
        CHECK(static_cast<double>(fleet.target) <= 1.25 * load + 1.0);
    }
}

TEST_CASE("memory: a gateway that cannot be read holds scale-downs until a deadline") {
    Fleet fleet{Sample{14, 7}};
    fleet.serve(5.5, 600.0, [&] { count_arrivals(fleet, fleet.arrived); });
    const std::int64_t before = fleet.target;
    fleet.serve(0.0, 480.0);
    CHECK(fleet.target == before);
    CHECK(fleet.gave(Reason::traffic_unknown));
    fleet.serve(0.0, 900.0);
    CHECK(fleet.target == 1);
}

TEST_CASE("memory: corrections from a traffic source end with it") {
    const Sample s{15, 6};
    PlannerConfig config = s.config();
    config.enable_throughput_scaling = true;
    config.advisory = true;
    Fleet fleet{s, config};
    const auto read = [&](const Reading<Traffic>& reading) {
        if (std::fmod(fleet.now + 0.5, 180.0) < 1.0) fleet.feed(TrafficObserved{Seconds{180.0}, reading});
    };
    fleet.serve(4.0, 180.0);
    const Millis plain = fleet.estimated_itl.value_or(Millis{0.0});
    Traffic traffic;
    traffic.duration = Seconds{180.0};
    traffic.num_req = 4.0 * s.capacity() * 180.0;
    traffic.isl = context_tokens;
    traffic.osl = 3.0 * s.osl;
    traffic.accept_length = 3.0;
    fleet.serve(4.0, 900.0, [&] { read(Reading<Traffic>::known(traffic)); });
    CHECK(fleet.estimated_itl < 0.5 * plain);
    fleet.serve(4.0, 900.0, [&] { read(Reading<Traffic>::unknown()); });
    CHECK(fleet.estimated_itl > 0.8 * plain);
}

TEST_CASE("memory: a frozen engine is no capacity, even if the scheduler removes the others first") {
    Fleet fleet{Sample{16, 3}};
    fleet.serve(2.0, 300.0);
    double per_engine = 0.0;
    const auto run = [&](double seconds) {
        fleet.run(seconds, [&] {
            FpmArrived frozen = fleet.pass(0, 0.0, 0.0, 3.0);
            frozen.totals = PassTotals{};
            fleet.feed(frozen);
            for (std::size_t i = 1; i < fleet.engines.size(); ++i)
                fleet.scrape(i, per_engine * (1.0 + 0.1 * std::sin(fleet.now)));
        });
    };
    run(2400.0);
    CHECK(fleet.ready() == 2);
    per_engine = 1.5 * fleet.sample.full_batch;
    run(60.0);
    CHECK(fleet.target >= 3);
}
