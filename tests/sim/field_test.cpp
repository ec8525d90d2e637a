// The default policy in closed loop under the conditions of real fleets, with FPMs alone. Most bounds are
// relative to the smallest static fleet that serves the same requests.
#include <algorithm>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <string>

#include <doctest/doctest.h>

#include "support/field_fleet.hpp"
#include "trial/schedule.hpp"
#include "trial/trial.hpp"

namespace field_test {

using namespace dynaplan;
using support::field_fleet;
using trial::Outcome;
using trial::Setup;

namespace {

constexpr std::uint64_t seeds[]{1, 2};

sim::Load step(double rate, double peak) { return {sim::Shape::step, rate, peak, Seconds{400}}; }

struct Summary {
    double attainment = 0.0;
    double replicas = 0.0;  // the mean target of decode
    std::int64_t peak = 0;
};

Summary since(Seconds from, const Outcome& outcome) {
    const auto& stretches = outcome.course.stretches;
    const auto first = static_cast<std::size_t>(from / outcome.course.stretch);
    Summary summary;
    double known = 0.0;
    double missed = 0.0;
    for (std::size_t i = first; i < stretches.size(); ++i) {
        known += static_cast<double>(stretches[i].known);
        missed += static_cast<double>(stretches[i].missed);
        summary.replicas += static_cast<double>(stretches[i].target.decode);
        summary.peak = std::max(summary.peak, stretches[i].target.decode);
    }
    summary.attainment = 1.0 - missed / known;
    summary.replicas /= static_cast<double>(stretches.size() - first);
    return summary;
}

// The smallest static fleet that delivers slo_attainment from this time on.
double static_size(const Setup& s, Seconds from) {
    std::int64_t too_few = 0;
    std::int64_t enough = 32;
    while (enough - too_few > 1) {
        const Replicas n{(too_few + enough) / 2};
        const double attainment = since(from, trial::follow(s, {{n, n}, {}}, 1)).attainment;
        (100.0 * attainment >= s.planner.slo_attainment ? enough : too_few) = n.count();
    }
    REQUIRE(enough < 32);
    return static_cast<double>(enough);
}

std::string changes_of(const Outcome& outcome) {
    std::string text = "targets:";
    for (const sim::TargetChange& c : outcome.targets) {
        text += " " + std::to_string(c.to.count()) + (c.role == Role::prefill ? "P@" : "D@") +
                std::to_string(std::llround(seconds_of(c.at)));
    }
    return text;
}

// From `from` on, the planner serves at least `attainment` of the requests in time, with at most `mean` times
// the replicas of the static fleet on average. It never has more than `peak` times as many.
void check_near_static(const Setup& s, Seconds from, double attainment, double peak = 3.0,
                       double mean = 1.5) {
    const double enough = static_size(s, from);
    for (const std::uint64_t seed : seeds) {
        const Outcome outcome = trial::run(s, seed);
        const Summary late = since(from, outcome);
        INFO("seed ", seed, ", static fleet ", enough, ", ", changes_of(outcome));
        CHECK(outcome.violations.empty());
        CHECK(late.attainment >= attainment);
        CHECK(late.replicas <= mean * enough);
        CHECK(static_cast<double>(since(Seconds{0}, outcome).peak) <= peak * enough);
    }
}

}  // namespace

TEST_CASE("field: equal replicas are sized like the static fleet") {
    check_near_static(field_fleet(step(3.0, 10.0), 2), Seconds{1200}, 0.95);
}

TEST_CASE("field: a pool whose new replicas have a smaller KV cache recovers from a step") {
    Setup s = field_fleet(step(2.5, 9.0), 2);
    auto& variants = s.fleet.role.decode.variants;
    variants.assign(1000, {1.0, 20'000});
    variants[0] = variants[1] = {1.0, 100'000};
    check_near_static(s, Seconds{1200}, 0.9);
}

TEST_CASE("field: behind round robin, a pool is sized for its slow replicas") {
    Setup s = field_fleet(step(3.0, 10.0), 3);
    s.fleet.routing = sim::Routing::round_robin;
    s.fleet.role.decode.variants = {{}, {}, {1.6}};
    check_near_static(s, Seconds{1200}, 0.9);
}

TEST_CASE("field: behind a least-requests router, a pool with slow replicas is sized like the static fleet") {
    Setup s = field_fleet(step(3.0, 10.0), 3);
    s.fleet.role.decode.variants = {{}, {}, {1.6}};
    check_near_static(s, Seconds{1200}, 0.9);
}

TEST_CASE("field: a pass time that is concave in the batch size does not inflate the fleet") {
    Setup s = field_fleet(step(3.0, 10.0), 3);
    s.fleet.traffic.isl.mean = 800.0;
    s.fleet.traffic.osl.mean = 300.0;
    sim::PassTime& time = s.fleet.role.decode.engine.pass_time;
    time.affine.base = Seconds{0.008};
    // The larger the batch, the fewer experts are left that a further request could add.
    for (const double batch : {1.0, 2.0, 4.0, 8.0, 16.0, 32.0, 64.0, 128.0, 256.0}) {
        const Seconds experts{0.095 * (1.0 - std::exp(-batch / 12.0)) + 1e-4 * batch};
        time.decode.rows.push_back({batch, {{{0.0, experts}, {400'000.0, experts + Seconds{0.04}}}}});
    }
    check_near_static(s, Seconds{1200}, 0.9);
}

TEST_CASE("field: speculative decoding is sized by its accept length without a traffic source") {
    Setup s = field_fleet(step(3.0, 10.0), 3);
    s.fleet.itl = s.planner.itl = Millis{70};
    s.fleet.role.decode.engine.speculative_nextn = 3;
    s.fleet.role.decode.engine.accept_length = 2.5;
    check_near_static(s, Seconds{1200}, 0.9);
}

TEST_CASE("field: a fleet that keeps losing replicas replaces them, and stays bounded") {
    Setup s = field_fleet({sim::Shape::constant, 25.0}, 13);
    s.fleet.role.decode.startup.typical = s.planner.startup_time = Seconds{300};
    s.fleet.reclaims = {0.15, Seconds{600}};
    s.length = Seconds{5400};
    const Seconds from{1800};
    const double enough = static_size(s, from);
    // One loss that is far larger than the earlier ones costs a run 10 points, so the runs count together.
    constexpr std::uint64_t runs = 4;
    double attainment = 0.0;
    for (std::uint64_t seed = 1; seed <= runs; ++seed) {
        const Outcome outcome = trial::run(s, seed);
        INFO("seed ", seed, ", static fleet ", enough, ", ", changes_of(outcome));
        CHECK(outcome.violations.empty());
        CHECK(since(from, outcome).replicas <= 1.75 * enough);
        CHECK(static_cast<double>(since(Seconds{0}, outcome).peak) <= 3.0 * enough);
        attainment += since(from, outcome).attainment / static_cast<double>(runs);
    }
    CHECK(attainment >= 0.90);
}

TEST_CASE("field: the retries of clients that time out are not taken for a trend") {
    Setup s = field_fleet(step(3.0, 10.0), 2);
    s.fleet.role.decode.startup.typical = s.planner.startup_time = Seconds{180};
    s.fleet.clients = {Seconds{30}, 2};
    s.length = Seconds{1800};
    // The peak covers three attempts per request, and the backlog.
    check_near_static(s, Seconds{1200}, 0.9, 4.0);
}

TEST_CASE("field: the rising throughput of a fixed number of clients is not taken for a trend") {
    Setup s = field_fleet({sim::Shape::constant, 100.0}, 2);
    // The shorter an empty pass, the more the clients speed up in a larger fleet.
    s.fleet.role.decode.engine.pass_time.affine.base = Seconds{0.02};
    s.fleet.clients.concurrency = sim::Load{sim::Shape::ramp, 40.0, 160.0, Seconds{400}, Seconds{120}};
    check_near_static(s, Seconds{1200}, 0.9, 2.5);
}

TEST_CASE("field: the replicas for the backlog of a 1-minute spike go within 7 minutes after it has gone") {
    for (const Mode mode : {Mode::agg, Mode::disagg}) {
        for (const std::uint64_t seed : seeds) {
            Setup s =
                field_fleet({sim::Shape::spike, 3.0, 20.0, Seconds{600}, Seconds{60}, Seconds{1e6}}, 2, mode);
            s.length = Seconds{1800};
            const Outcome outcome = trial::run(s, seed);
            const auto& stretches = outcome.course.stretches;  // of 10 s
            std::size_t gone = 66;
            while (stretches.at(gone).breach()) ++gone;
            INFO(std::string{to_string(mode)}, ", seed ", seed, ", requests are in time again at ", 10 * gone,
                 " s, ", changes_of(outcome));
            for (const Role role : all_roles)
                CHECK(stretches.at(gone + 42).target[role] <= stretches.at(59).target[role] + 1);
            CHECK(since(Seconds{1200}, outcome).attainment >= 0.95);
        }
    }
}

TEST_CASE("field: after a 90-second peak, a low load brings the fleet back to its minimum") {
    for (const Seconds startup : {Seconds{15}, Seconds{120}}) {
        for (const std::uint64_t seed : seeds) {
            Setup s = field_fleet({sim::Shape::spike, 0.45, 6.0, Seconds{30}, Seconds{90}, Seconds{1e6}}, 1);
            s.fleet.role.decode.startup.typical = s.planner.startup_time = startup;
            s.length = Seconds{1200};
            const Outcome outcome = trial::run(s, seed);
            INFO("start-up ", startup.count(), " s, seed ", seed, ", ", changes_of(outcome));
            CHECK(since(Seconds{0}, outcome).peak > 1);
            CHECK(since(Seconds{660} + startup, outcome).peak == 1);
            s.fleet.traffic.load.shape = sim::Shape::constant;
            CHECK(since(Seconds{600} + startup, trial::run(s, seed)).peak == 1);
        }
    }
}

TEST_CASE("field: a lower slo_attainment never costs more GPU time") {
    const sim::Load sine{sim::Shape::diurnal, 4.0, 20.0};
    const sim::Load bursts{sim::Shape::spike, 6.0, 15.0, Seconds{300}, Seconds{120}, Seconds{700}};
    for (const sim::Load& load : {sim::Load{sim::Shape::constant, 12.0}, step(4.0, 14.0), sine, bursts}) {
        for (const std::uint64_t seed : seeds) {
            Setup s = field_fleet(load, 4);
            double cheaper = 0.0;
            for (const double attainment : {90.0, 95.0, 99.0}) {
                s.planner.slo_attainment = attainment;
                const Outcome outcome = trial::run(s, seed);
                INFO(std::string{to_string(load.shape)}, ", seed ", seed, ", at ", attainment, ", ",
                     changes_of(outcome));
                // One order that is a replica larger changes a run by about 2%.
                CHECK(outcome.card.gpu_hours >= 0.97 * cheaper);
                cheaper = outcome.card.gpu_hours;
            }
        }
    }
}

TEST_CASE("field: bursts that repeat get a floor, however short they are") {
    for (const support::Range length_s : {support::Range{20.0, 40.0}, {60.0, 200.0}}) {
        Setup s = field_fleet({}, 2);
        s.length = Seconds{5400};
        support::set_bursts(s, 7, 2.0, {11.0, 14.0}, length_s, {200.0, 700.0});
        check_near_static(s, Seconds{2400}, 0.97, 3.0, 1.7);
    }
}

TEST_CASE("field: a load that rises through the burst floor is forecast") {
    Setup s = field_fleet({}, 2);
    support::set_bursts(s, 7, 1.0, {11.0, 12.0}, {30.0, 60.0}, {200.0, 400.0});
    auto& entries = s.fleet.traffic.trace.entries;
    std::erase_if(entries, [](const auto& entry) { return entry.at > Seconds{1800}; });
    const Seconds rise_at{2400};
    for (int i = 0; i < 40; ++i)
        entries.push_back({rise_at + i * Seconds{20}, Seconds{20}, 20.0 * (1.0 + 0.6 * i), 2000.0, 100.0});
    s.length = Seconds{3200};
    for (const std::uint64_t seed : seeds) {
        const Outcome outcome = trial::run(s, seed);
        INFO("seed ", seed, ", ", changes_of(outcome));
        CHECK(since(rise_at, outcome).attainment >= 0.97);
    }
}

TEST_CASE("field: the minimum for bursts ends after them") {
    Setup s = field_fleet({}, 2);
    support::set_bursts(s, 7, 2.0, {11.0, 14.0}, {30.0, 60.0}, {200.0, 400.0});
    s.fleet.traffic.trace.entries.push_back({Seconds{2400}, Seconds{5400}, 2.0 * 5400, 2000.0, 100.0});
    s.length = Seconds{7800};
    const Outcome outcome = trial::run(s, 1);
    INFO(changes_of(outcome));
    CHECK(outcome.course.stretches.at(240).target.decode >= 6);
    CHECK(since(Seconds{7200}, outcome).peak <= 3);
}

TEST_CASE(
    "field: behind a limit per replica, the fleet is cured; behind one for the router, it stays small") {
    for (const Mode mode : {Mode::agg, Mode::disagg}) {
        Setup s = field_fleet({sim::Shape::constant, 8.0}, 5, mode);
        s.fleet.frontend_metrics = true;
        s.length = Seconds{3600};
        s.fleet.gateway.replica_limit = 8;
        const Outcome cured = trial::run(s, 1);
        s.fleet.gateway = {};
        s.fleet.gateway.router_limit = 30;
        const Outcome bounded = trial::run(s, 1);
        INFO(std::string{to_string(mode)}, ", ", changes_of(cured), ", ", changes_of(bounded));
        CHECK(since(Seconds{1200}, cured).attainment >= 0.85);
        CHECK(since(Seconds{1200}, bounded).replicas <= 6.0);
    }
}

TEST_CASE("field: one loss of half the replicas leaves a small reserve") {
    for (const std::uint64_t seed : seeds) {
        Setup s = field_fleet({sim::Shape::constant, 10.0}, 6);
        for (const std::int64_t replica : {0, 1, 2})
            s.fleet.faults.push_back({Role::decode, replica, sim::Fault::Kind::crash, Seconds{900}});
        const Outcome outcome = trial::run(s, seed);
        INFO("seed ", seed, ", ", changes_of(outcome));
        CHECK(since(Seconds{0}, outcome).peak <= 12);
        CHECK(since(Seconds{1500}, outcome).peak <= 8);
    }
}

TEST_CASE("field: a target that an idle replica just misses does not make the count go up and down") {
    for (const double ttft_ms : {250.0, 258.0, 264.0, 270.0}) {
        Setup s = field_fleet({sim::Shape::constant, 5.0}, 2, Mode::prefill);
        s.fleet.ttft = s.planner.ttft = Millis{ttft_ms};
        const Outcome outcome = trial::run(s, 1);
        INFO(ttft_ms, " ms, ", changes_of(outcome));
        CHECK(outcome.card.reversals_per_hour <= 2.0);
    }
}

}  // namespace field_test
