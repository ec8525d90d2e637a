// Trials: replicas for a symptom stay only if they cure it.
#include <algorithm>
#include <cmath>
#include <cstdint>
#include <functional>

#include <doctest/doctest.h>

#include "sample.hpp"

namespace trial_test {

using namespace dynaplan;
using namespace dynaplan::unattended;

namespace {

Sample aggregated_sample(std::uint64_t seed, std::int64_t replicas) {
    Sample s{seed, replicas};
    s.mode = Mode::agg;
    return s;
}

void reject_share(Rig& fleet, double share) {
    const double rejected = fleet.arrived() * share / (1.0 - share);
    fleet.feed(UnservedObserved{Seconds{step_s}, {std::nullopt, 0.0}, rejected});
}

void report_late(Rig& fleet, double share) {
    const double ms = fleet.planner.config().ttft.count();
    const double late = share * fleet.arrived();
    const double in_time = fleet.arrived() - late;
    fleet.feed(LatencyObserved{
        Seconds{step_s},
        LatencyHistogram{{ms, HUGE_VAL}, {in_time, late}, ms * (0.1 * in_time + 2.0 * late)}});
}

double mean_target(const Rig& fleet, double from) {
    double sum = 0.0;
    double count = 0.0;
    for (const Rig::Tick& tick : fleet.ticks) {
        sum += tick.at >= from ? static_cast<double>(tick.target) : 0.0;
        count += tick.at >= from ? 1.0 : 0.0;
    }
    return sum / count;
}

std::vector<double> trial_starts(const Rig& fleet) {
    std::vector<double> starts;
    for (std::size_t i = 1; i < fleet.ticks.size(); ++i) {
        if (fleet.ticks[i].stages.trial && !fleet.ticks[i - 1].stages.trial)
            starts.push_back(fleet.ticks[i].at);
    }
    return starts;
}

}  // namespace

TEST_CASE("trial: a quota gets one trial at a time, after waits that double, and is still reported") {
    for (const double share : {0.02, 0.3}) {
        SampleRig fleet{aggregated_sample(1, 10)};
        fleet.serve(8.0, 600.0);
        const auto usual = static_cast<double>(fleet.target());
        const double usual_gain = fleet.stages().capacity.gain.value_or(0.0);
        fleet.serve(8.0, 6.0 * hour_s, [&] { reject_share(fleet, share); });
        INFO(share, ", ", fleet.history());
        CHECK(mean_target(fleet, 600.0) <= 1.1 * usual);
        CHECK(static_cast<double>(fleet.peak(600.0)) <= 1.15 * usual / (1.0 - share) + 2.0);
        const std::vector<double> starts = trial_starts(fleet);
        REQUIRE(starts.size() >= 4);
        for (std::size_t i = 2; i < starts.size(); ++i)
            CHECK(starts[i] - starts[i - 1] > 1.5 * (starts[i - 1] - starts[i - 2]));
        const Stages& last = fleet.stages();
        REQUIRE(last.baselines.size() == 1);
        CHECK(last.baselines[0].symptom == Symptom::rejections);
        CHECK(last.baselines[0].level == doctest::Approx(share).epsilon(0.01));
        CHECK(last.capacity.attainment < 1.0 - share / 2.0);
        CHECK(last.capacity.gain <= usual_gain + 0.1);
        CHECK(fleet.gave(Reason::growth_ineffective));
    }
}

TEST_CASE("trial: a jump of the load during a trial is no proof that replicas do not help") {
    SampleRig fleet{aggregated_sample(2, 10)};
    fleet.serve(2.0, 1200.0);
    const std::int64_t before = fleet.target();
    // A replica admits 60% of its capacity, and rejects a little at any load.
    double load = 2.0;
    const auto admit = [&] {
        const double admitted = 0.6 * static_cast<double>(fleet.ready());
        reject_share(fleet, fleet.ready() == before ? 0.1 : std::max(0.0, 1.0 - admitted / load));
    };
    while (fleet.target() == before) fleet.serve(load, step_s, admit);
    const double since = fleet.ticks.back().at;
    while (fleet.ready() == before) fleet.serve(load, step_s, admit);
    load = 0.85 * static_cast<double>(fleet.ready());
    fleet.serve(load, 480.0, admit);
    INFO(since, fleet.history());
    CHECK_FALSE(fleet.gave(Reason::growth_ineffective));
}

TEST_CASE("trial: a level clearly above the baseline is tried at once") {
    SampleRig fleet{aggregated_sample(2, 10)};
    fleet.serve(8.0, hour_s, [&] { reject_share(fleet, 0.02); });
    REQUIRE_FALSE(fleet.stages().trial);
    const std::int64_t before = fleet.target();
    fleet.serve(8.0, 10.0, [&] { reject_share(fleet, 0.5); });
    CHECK(static_cast<double>(fleet.target()) >= 1.8 * static_cast<double>(before));
}

TEST_CASE("trial: rejections teach no batch limit, and leave nothing behind") {
    SampleRig fleet{aggregated_sample(3, 4), {{"min_endpoint", std::int64_t{4}}}};
    fleet.serve(1.5, 600.0);
    fleet.serve(1.5, 600.0, [&] { reject_share(fleet, 0.03); });
    CHECK(fleet.peak(0.0) == 5);
    const Stages& last = fleet.stages();
    CHECK(last.capacity.bottleneck != Bottleneck::sequences);
    CHECK_FALSE(last.capacity.learned_limit);
    CHECK(last.demand.load < 1.3 * 1.5);
    CHECK(fleet.target() == 4);
}

TEST_CASE("trial: late requests that replicas prevent are cured, also after a maximum has refused them") {
    SampleRig fleet{aggregated_sample(4, 22)};
    const auto late_below_25 = [&] { report_late(fleet, fleet.ready() < 25 ? 0.05 : 0.0); };
    fleet.feed(ConfigChanged{{{"max_endpoint", std::int64_t{21}}}});
    fleet.serve(19.5, 120.0, late_below_25);
    fleet.feed(ConfigChanged{{{"max_endpoint", std::int64_t{1000}}}});
    fleet.serve(19.5, 1.5 * hour_s, late_below_25);
    INFO(fleet.history());
    const auto too_few = std::ranges::count_if(
        fleet.ticks, [](const Rig::Tick& tick) { return tick.at > 900.0 && tick.target < 25; });
    CHECK(0.05 * static_cast<double>(too_few) < 0.01 * static_cast<double>(fleet.ticks.size()));
    CHECK(mean_target(fleet, 900.0) < 28.0);
}

TEST_CASE("trial: a wait in front of idle engines that replicas cure is found") {
    SampleRig fleet{aggregated_sample(5, 2)};
    fleet.serve(1.2, hour_s,
                [&] { report_late(fleet, std::max(0.0, 1.0 - 0.25 * static_cast<double>(fleet.ready()))); });
    INFO(fleet.history());
    CHECK(fleet.target() >= 4);
    CHECK(fleet.peak(0.0) <= 6);
    CHECK(fleet.stages().capacity.learned_limit < 0.6);
}

TEST_CASE("trial: a symptom that comes and goes by itself keeps no replicas, whatever its period") {
    for (const double period_s : {20.0, 90.0, 240.0, 400.0, 600.0, 1500.0}) {
        for (const std::uint64_t seed : {6U, 7U}) {
            SampleRig fleet{aggregated_sample(seed, 18)};
            fleet.serve(16.0, 600.0);
            const auto usual = static_cast<double>(fleet.target());
            fleet.serve(16.0, 4.0 * hour_s, [&] {
                reject_share(fleet, std::fmod(fleet.now, period_s) < period_s / 2.0 ? 0.1 : 0.0);
            });
            INFO(period_s, " s, ", fleet.sample, ", ", fleet.history());
            CHECK(mean_target(fleet, 600.0) <= 1.1 * usual + 1.0);
            CHECK(static_cast<double>(fleet.peak(600.0)) <= 1.5 * usual + 2.0);
        }
    }
}

TEST_CASE("trial: one that does not help is given back, and leaves a baseline") {
    Sample s{15, 12};
    s.startup_s = 120.0;
    SampleRig fleet{s};
    fleet.serve(7.9, hour_s);
    fleet.serve(7.5, 240.0);
    INFO(fleet.history());
    CHECK(fleet.target() == 9);

    fleet.serve(7.9, 60.0, [&] { reject_share(fleet, 0.02); });
    CHECK(fleet.target() == 11);
    fleet.serve(7.9, 480.0, [&] { reject_share(fleet, 0.02); });
    CHECK(fleet.stages().recommend.replicas == Replicas{9});
    CHECK(fleet.target() < 11);
    CHECK(fleet.stages().baselines.size() == 1);
}

TEST_CASE("trial: one that a maximum refuses does not keep the size of a symptom that has passed") {
    SampleRig fleet{aggregated_sample(9, 10)};
    fleet.feed(ConfigChanged{{{"max_endpoint", std::int64_t{10}}}});
    fleet.serve(9.9, 300.0, [&] { reject_share(fleet, 0.7); });
    fleet.serve(9.9, 1500.0, [&] { reject_share(fleet, 0.03); });
    fleet.feed(ConfigChanged{{{"max_endpoint", std::int64_t{1000}}}});
    fleet.serve(9.9, 60.0, [&] { reject_share(fleet, 0.03); });
    INFO(fleet.history());
    CHECK(fleet.target() > 10);
    CHECK(fleet.peak(0.0) <= 14);
}

}  // namespace trial_test
