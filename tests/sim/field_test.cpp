// The default policy in closed loop under the conditions of real fleets, with FPMs alone. Most bounds are
// relative to the smallest static fleet that serves the same requests.
#include <algorithm>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <string>

#include <doctest/doctest.h>

#include "trial/schedule.hpp"
#include "trial/trial.hpp"

using namespace dynaplan;
using trial::Outcome;
using trial::Setup;

namespace {

constexpr std::uint64_t seeds[]{1, 2};

// One aggregated replica serves about 2.3 requests/s. Long passes keep the number of FPMs small.
Setup setup_of(const sim::Load& load, std::int64_t replicas, Mode mode = Mode::agg) {
    Setup s{{}, config_of(Preset::dynaplan), {}, Seconds{2400}};
    s.planner.mode = mode;
    s.planner.ttft = Millis{1500};
    s.planner.itl = Millis{150};
    s.planner.max_gpu_budget = 64;
    s.planner.enable_throughput_scaling = s.fleet.traffic_source = false;
    s.fleet.routing = sim::Routing::least_requests;
    s.fleet.traffic = {load, {}, {2000.0, 0.3, 8'000}, {100.0, 0.3, 1'000}};
    for (const Role role : all_roles) {
        sim::RoleConfig& config = s.fleet.role[role];
        config.replicas = replicas;
        config.startup.typical = s.planner.startup_time;
        config.engine.max_num_batched_tokens = 4096;
        config.engine.pass_time.affine = {Seconds{0.06}, Seconds{1e-4}, Seconds{1e-4}, Seconds{2.5e-7}};
    }
    trial::match(s);
    return s;
}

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

// From `from` on, the planner serves at least `attainment` of the requests in time, with at most 1.5 times
// the replicas of the static fleet on average. It never has more than `peak` times as many.
void check_near_static(const Setup& s, Seconds from, double attainment, double peak = 3.0) {
    const double enough = static_size(s, from);
    for (const std::uint64_t seed : seeds) {
        const Outcome outcome = trial::run(s, seed);
        const Summary late = since(from, outcome);
        INFO("seed ", seed, ", static fleet ", enough, ", ", changes_of(outcome));
        CHECK(outcome.violations.empty());
        CHECK(late.attainment >= attainment);
        CHECK(late.replicas <= 1.5 * enough);
        CHECK(static_cast<double>(since(Seconds{0}, outcome).peak) <= peak * enough);
    }
}

}  // namespace

TEST_CASE("field: equal replicas are sized like the static fleet") {
    check_near_static(setup_of(step(3.0, 10.0), 2), Seconds{1200}, 0.95);
}

TEST_CASE("field: behind a least-requests router, a pool with slow replicas is sized like the static fleet") {
    Setup s = setup_of(step(3.0, 10.0), 3);
    s.fleet.role.decode.variants = {{}, {}, {1.6}};
    check_near_static(s, Seconds{1200}, 0.9);
}
