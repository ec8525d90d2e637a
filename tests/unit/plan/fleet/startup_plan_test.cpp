// The start-up time that the guard plans with, from a series of starts.
#include <initializer_list>

#include <doctest/doctest.h>

#include "plan/fleet/guard.hpp"

namespace dynaplan::plan::startup_plan_test {
namespace {

class StartSeries {
public:
    explicit StartSeries(Seconds setting = PlannerConfig{}.startup_time, Preset preset = Preset::dynaplan)
        : guard_{configured(setting, preset)} {}

    // Returns the planned start-up time after these starts.
    double after(std::initializer_list<double> times, int repeats = 1) {
        StartupMeter& meter = guard_.fleet(Role::decode).startup();
        for (int i = 0; i < repeats; ++i) {
            for (const double time : times) {
                meter.ordered(Replicas{2}, Replicas{1}, now_);
                now_ += Seconds{time};
                meter.counted(Replicas{2}, true, now_);
            }
        }
        return guard_.planned_startup().value_or(Seconds{0.0}).count();
    }
    Guard& guard() { return guard_; }

private:
    static PlannerConfig configured(Seconds setting, Preset preset) {
        PlannerConfig config;
        config.startup_time = setting;
        config.preset = preset;
        return config;
    }
    Guard guard_;
    TimePoint now_{};
};

TEST_CASE("start-up plan: the setting holds until three starts were quicker") {
    StartSeries starts;
    CHECK(starts.guard().schedule_startup() == Seconds{120.0});
    CHECK(starts.after({5, 15}) == 120.0);
    CHECK(starts.after({5}) == 15.0);
    CHECK(starts.guard().schedule_startup() == Seconds{15.0});
}

TEST_CASE("start-up plan: a slow start counts at once, and a quick one does not undo it") {
    StartSeries starts;
    SUBCASE("as the first start") {}
    SUBCASE("after many quick ones") { starts.after({5}, 30); }
    CHECK(starts.after({600}) == 600.0);
    CHECK(starts.after({4, 4}) == 600.0);
    CHECK(starts.guard().fleet(Role::decode).deadline() == Seconds{1800.0});
    CHECK(starts.after({4}, 16) == 4.0);
}

TEST_CASE("start-up plan: slow starts that recur stay in the plan") {
    StartSeries starts;
    for (int i = 0; i < 10; ++i) CHECK(starts.after({155, 4, 86, 4, 4, 4}) == 155.0);
}

TEST_CASE("start-up plan: a stated time bounds the lead of a schedule and the deadline") {
    StartSeries starts{Seconds{600.0}};
    CHECK(starts.after({20}, 30) == 20.0);
    CHECK(starts.guard().schedule_startup() == Seconds{600.0});
    CHECK(starts.guard().fleet(Role::decode).deadline() == Seconds{1800.0});
    starts.after({900, 900});
    CHECK(starts.guard().schedule_startup() == Seconds{900.0});
}

TEST_CASE("start-up plan: the classic policy uses the last start") {
    StartSeries starts{Seconds{600.0}, Preset::dynamo};
    CHECK(starts.after({300, 4}) == 4.0);
    CHECK(starts.guard().fleet(Role::decode).deadline() == Seconds{600.0});
}

TEST_CASE("start-up plan: a checkpoint keeps the starts, or the one time of an earlier release") {
    for (const Layout layout : {Layout::prefixed, Layout::positional}) {
        StartSeries before;
        before.after({300, 15});
        StateWriter out{0, layout};
        out(before.guard());
        const std::string bytes = out.take();
        StartSeries restored;
        StateReader in{bytes, layout};
        in(restored.guard());
        CHECK(restored.after({}) == (layout == Layout::prefixed ? 300.0 : 15.0));
    }
}

}  // namespace
}  // namespace dynaplan::plan::startup_plan_test
