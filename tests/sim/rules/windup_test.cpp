// Misses that more replicas cannot prevent, and outcome sources that are wrong: the fleet does not run away,
// and afterwards it returns to the size that it has without them.
#include <algorithm>
#include <cmath>
#include <cstdint>
#include <functional>
#include <map>

#include <doctest/doctest.h>

#include "sample.hpp"

namespace windup_test {

using namespace dynaplan;
using namespace dynaplan::unattended;

namespace {

constexpr double before_s = 300.0;
constexpr double during_s = 900.0;
constexpr double after_s = 1200.0;

double usual_load(const Sample& s) { return 0.7 * s.size(); }

// Clients give up once an engine's queue holds twice its slots.
Deployment with_short_queues(const Sample& s) {
    Deployment deployment = s.deployment();
    deployment.patience_s = 2.0 * s.slots / deployment.rate_at_batch(s.slots);
    return deployment;
}

// The size of a fleet that had only the usual load. All tests use the same samples, so it is run once.
std::int64_t undisturbed_size(const Sample& s) {
    static std::map<std::uint64_t, std::int64_t> sizes;
    if (!sizes.contains(s.seed)) {
        SampleRig fleet{s};
        fleet.serve(usual_load(s), before_s + during_s + after_s);
        sizes[s.seed] = fleet.target();
    }
    return sizes[s.seed];
}

// `condition` runs the fleet for during_s. The fleet may grow to `factor` times its size, plus 2 replicas.
void check_no_windup(std::int64_t factor, const std::function<void(Rig&, Sample&)>& condition) {
    for (Sample s : samples(20)) {
        s.mode = Mode::agg;  // so that the TTFT target applies
        INFO(s);
        const std::int64_t usual = undisturbed_size(s);
        SampleRig fleet{s, with_short_queues(s), {}};
        fleet.serve(usual_load(s), before_s);
        condition(fleet, s);
        fleet.serve(usual_load(s), after_s);
        INFO("undisturbed ", usual, ", ", fleet.history());
        CHECK(fleet.peak(before_s) <= factor * usual + 2);
        CHECK(fleet.target() <= usual + 1 + usual / 10);
        CHECK(static_cast<double>(fleet.target()) >= usual_load(s));
    }
}

// What a frontend reports of the last tick, if a share of the requests and tokens took twice the target.
LatencyObserved outcomes(const Rig& fleet, double late_requests, double late_tokens) {
    const auto histogram = [](Millis target, double count, double late) {
        const double ms = target.count();
        return LatencyHistogram{{ms, 4.0 * ms, HUGE_VAL},
                                {count * (1.0 - late), count * late, 0.0},
                                count * ms * (0.5 * (1.0 - late) + 2.0 * late)};
    };
    const PlannerConfig& config = fleet.planner.config();
    return {Seconds{step_s}, histogram(config.ttft, fleet.arrived(), late_requests),
            histogram(config.itl, fleet.arrived() * fleet.deployment.osl, late_tokens), 0.0};
}

}  // namespace

TEST_CASE("wind-up: none from a target that an idle engine misses, and the reason says so") {
    check_no_windup(4, [](Rig& fleet, Sample& s) {
        fleet.feed(ConfigChanged{{{"itl", 1000.0 * s.base_s * s.between(0.7, 0.95)}}});
        fleet.serve(usual_load(s), during_s);
        CHECK(fleet.gave(Reason::sla_unreachable));
        fleet.feed(ConfigChanged{{{"itl", 1000.0 * s.itl_s}}});
    });
}

TEST_CASE("wind-up: none from a source that reports every request as late") {
    check_no_windup(2, [](Rig& fleet, Sample& s) {
        fleet.serve(usual_load(s), during_s, [&] { fleet.feed(outcomes(fleet, 1.0, 1.0)); });
    });
}

TEST_CASE("wind-up: none from a source whose counters stand still while it shows waiting requests") {
    check_no_windup(2, [](Rig& fleet, Sample& s) {
        LatencyObserved frozen = outcomes(Rig{s.deployment()}, 0.0, 0.0);  // nothing has arrived there
        frozen.pending = std::ceil(usual_load(s) * fleet.replica_rps * s.between(2.0, 20.0));
        fleet.serve(usual_load(s), during_s, [&] { fleet.feed(frozen); });
    });
}

TEST_CASE("wind-up: none from a source that reports misses and then falls silent") {
    check_no_windup(2, [](Rig& fleet, Sample& s) {
        fleet.serve(usual_load(s), 60.0, [&] { fleet.feed(outcomes(fleet, 0.8, 0.8)); });
        CHECK(fleet.stages().capacity.attainment_source == AttainmentSource::measured);
        fleet.serve(usual_load(s), 120.0);
        CHECK(fleet.stages().capacity.attainment_source != AttainmentSource::measured);
        fleet.serve(usual_load(s), during_s - 180.0);
    });
}

TEST_CASE("wind-up: none from a share of requests that is late in a fleet of any size") {
    check_no_windup(2, [](Rig& fleet, Sample& s) {
        const double late = s.between(0.03, 0.3);
        fleet.serve(usual_load(s), during_s, [&] { fleet.feed(outcomes(fleet, late, 0.0)); });
    });
}

TEST_CASE("wind-up: none from an engine that the router overloads in a fleet of any size") {
    // The engine's share may triple the need, and a trial adds half of that.
    check_no_windup(4, [](Rig& fleet, Sample& s) {
        // The oldest engine reports the overload of a fleet of one, and the others carry the usual load.
        Deployment alone = with_short_queues(s);
        alone.pools[0].initial = 1;
        Rig hot{alone, {{"advisory", true}}};
        FpmArrived overloaded;
        hot.on_report = [&](FpmArrived& report) { return (overloaded = report).totals.has_value(); };
        fleet.on_report = [&](FpmArrived& report) {
            if (report.fpm.worker_id != overloaded.fpm.worker_id) return true;
            overloaded.fpm.pass.counter_id = report.fpm.pass.counter_id;
            report = overloaded;
            return true;
        };
        const double sticky = s.between(1.2, 1.5);
        while (hot.now < during_s) {
            const auto others = static_cast<double>(fleet.ready() - 1);
            hot.serve(sticky + (others > 0.0 ? 0.0 : usual_load(s)), step_s);
            fleet.serve(usual_load(s) * (others + 1.0) / std::max(others, 1.0), step_s);
        }
        fleet.on_report = {};
    });
}

TEST_CASE("wind-up: none from an exhausted budget, and the reason says so") {
    check_no_windup(2, [](Rig& fleet, Sample& s) {
        const std::int64_t budget = fleet.target();
        fleet.feed(ConfigChanged{{{"max_gpu_budget", budget}}});
        fleet.serve(static_cast<double>(budget) * s.between(1.3, 2.0), during_s - 480.0);
        CHECK(fleet.target() == budget);
        CHECK(fleet.gave(Reason::budget_capped));
        fleet.serve(usual_load(s), 480.0);
        // A fleet with little room takes longer to work off its backlog.
        while (fleet.pool().running() > s.full_batch * fleet.pool().working() && fleet.now < hour_s)
            fleet.run(step_s);
        CHECK(fleet.peak(before_s) == budget);
        fleet.feed(ConfigChanged{{{"max_gpu_budget", std::int64_t{-1}}}});
    });
}

TEST_CASE("outcomes: a source that reports every request as in time does not hide an overload") {
    for (Sample s : samples(21)) {
        SampleRig fleet{s};
        const auto all_in_time = [&] { fleet.feed(outcomes(fleet, 0.0, 0.0)); };
        fleet.serve(usual_load(s), before_s, all_in_time);
        const double load = s.between(1.2, 1.5) * s.size();
        fleet.serve(load, 600.0, all_in_time);
        INFO(s, "\n  ", fleet.history());
        CHECK(static_cast<double>(fleet.ready()) >= load);
    }
}

}  // namespace windup_test
