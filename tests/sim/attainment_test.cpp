// The attainment corrects the reserves in both directions. These are closed loops of single requests, whose
// arrivals have the chance that a fluid fleet lacks.
#include <algorithm>
#include <cstddef>
#include <cstdint>

#include <doctest/doctest.h>

#include "plan/pipeline/measure/rules.hpp"
#include "support/small_fleet.hpp"
#include "trial/trial.hpp"

namespace attainment_test {

using namespace dynaplan;
using plan::pipeline::Rule;
using trial::Outcome;
using trial::Setup;

namespace {

constexpr Seconds hour{3600.0};

Setup slow_model(double rps, std::int64_t replicas, double hours) {
    return support::small_fleet({sim::Shape::constant, rps}, replicas, hours * hour);
}

Setup agents(std::int64_t sessions) {
    Setup s = support::field_fleet({sim::Shape::constant, 4.0}, 6, Mode::disagg);
    s.length = 3 * hour;
    s.planner.ttft = Millis{5000};
    s.planner.itl = Millis{250};
    s.fleet.scrape_interval = Seconds{5.0};
    s.fleet.traffic.isl = {12'000.0, 0.3, 30'000};
    s.fleet.traffic.osl = {50.0, 0.3, 1'000};
    s.fleet.traffic.kv_hit_rate = 0.95;
    s.fleet.sessions = {.open = sessions, .turns = 25.0, .cached = 90};
    trial::match(s);
    return s;
}

Setup without(Rule rule, Setup s) {
    s.planner.rules_left_out = std::uint64_t{1} << static_cast<unsigned>(rule);
    return s;
}

struct Part {
    double attainment = 1.0;
    double replicas = 0.0;  // the mean target of decode
};

Part hours_of(const Outcome& outcome, double from, double until) {
    const auto index = [&](double hours) {
        return std::min(outcome.course.stretches.size(),
                        static_cast<std::size_t>(hours * hour / outcome.course.stretch));
    };
    double known = 0.0;
    double missed = 0.0;
    double replicas = 0.0;
    for (std::size_t i = index(from); i < index(until); ++i) {
        const trial::Stretch& stretch = outcome.course.stretches[i];
        known += static_cast<double>(stretch.known);
        missed += static_cast<double>(stretch.missed);
        replicas += static_cast<double>(stretch.target.decode);
    }
    return {1.0 - missed / known, replicas / static_cast<double>(index(until) - index(from))};
}

bool gave(const Outcome& outcome, Reason reason) {
    return std::ranges::any_of(outcome.notes, [reason](const trial::TickNote& note) {
        return note.load.prefill == reason || note.load.decode == reason;
    });
}

}  // namespace

TEST_CASE("attainment: an unspent error budget gives up the second replica of a small model") {
    const Setup s = slow_model(1.0, 2, 10.0);
    const Outcome outcome = trial::run(s, 1);
    CHECK(hours_of(outcome, 6, 10).replicas < 1.25);
    CHECK(hours_of(outcome, 0, 10).attainment >= 0.99);
    CHECK(hours_of(trial::run(without(Rule::relief, s), 1), 6, 10).replicas > 1.5);
}

TEST_CASE("attainment: before a cliff, no hour spends more than a quarter of the day's error budget") {
    for (const double rps : {1.3, 1.5}) {
        Setup s = slow_model(rps, 3, 16.0);
        s.fleet.role.decode.engine.max_kv_tokens = 16'000;
        trial::match(s);
        const Outcome outcome = trial::run(s, 1);
        CAPTURE(rps);
        for (int i = 0; i < 16; ++i) CHECK(1.0 - hours_of(outcome, i, i + 1).attainment <= 0.25 * 0.01 * 24);
        CHECK(hours_of(outcome, 0, 16).attainment >= 0.99);
    }
}

TEST_CASE("attainment: misses that no replica cures neither lower nor raise the reserves") {
    Setup s = slow_model(2.0, 3, 8.0);
    s.fleet.traffic.isl = {1000.0, 1.5, 30'000};  // the longest prompts are late on an idle engine
    trial::match(s);
    const Outcome outcome = trial::run(s, 1);
    REQUIRE(hours_of(outcome, 0, 8).attainment < 0.99);
    CHECK(outcome.card.gpu_hours ==
          doctest::Approx(trial::run(without(Rule::relief, s), 1).card.gpu_hours).epsilon(0.03));
    CHECK_FALSE(gave(outcome, Reason::loss_reserve));
}

TEST_CASE("attainment: losses that recur get a reserve") {
    Setup s = slow_model(6.0, 5, 8.0);
    s.fleet.reclaims = {0.15, Seconds{1500}};
    s.fleet.role.decode.startup.typical = Seconds{600};
    const Outcome outcome = trial::run(s, 1);
    CHECK(gave(outcome, Reason::loss_reserve));
    for (std::size_t i = 1; i < outcome.targets.size(); ++i) {
        const sim::TargetChange& last = outcome.targets[i - 1];
        const sim::TargetChange& next = outcome.targets[i];
        const bool undone = last.to < last.from && next.to > next.from && next.at - last.at < Seconds{20};
        CHECK_FALSE(undone);
    }
    CHECK(hours_of(outcome, 4, 8).attainment >= 0.9875);
    CHECK(hours_of(trial::run(without(Rule::lost_replicas, s), 1), 4, 8).attainment < 0.9875);
}

TEST_CASE("attainment: one loss leaves no reserve, even if it takes half of the fleet") {
    Setup s = slow_model(6.0, 5, 3.0);
    s.planner.min_endpoint = 5;
    s.fleet.role.decode.startup.typical = Seconds{600};
    for (const std::int64_t replica : {0, 1, 2})
        s.fleet.faults.push_back({Role::decode, replica, sim::Fault::Kind::crash, hour / 2});
    const Outcome outcome = trial::run(s, 1);
    REQUIRE(hours_of(outcome, 0.5, 1).attainment < 0.9);
    CHECK_FALSE(gave(outcome, Reason::loss_reserve));
    CHECK(hours_of(outcome, 2, 3).replicas < 6.0);
}

TEST_CASE("attainment: a scale-down leaves room for the cache hits of hashed sessions") {
    const Setup s = agents(100);
    const double attainment = trial::run(s, 1).card.requests.attainment;
    CHECK(attainment >= 0.95);
    CHECK(trial::run(without(Rule::prefix_cache, s), 1).card.requests.attainment < attainment - 0.03);
}

TEST_CASE("attainment: the cold caches after a loss leave no higher count") {
    Setup s = agents(100);
    s.length = 2 * hour;
    s.planner.prefill_min_endpoint = 3;
    s.fleet.role.prefill.replicas = 3;
    const double undisturbed = trial::run(s, 1).card.gpu_hours;
    for (const std::int64_t replica : {0, 1})
        s.fleet.faults.push_back({Role::prefill, replica, sim::Fault::Kind::crash, hour / 2});
    const Outcome outcome = trial::run(s, 1);
    REQUIRE(hours_of(outcome, 0.5, 0.6).attainment < 0.9);
    CHECK(outcome.course.stretches.back().target.prefill == 3);
    CHECK(outcome.card.gpu_hours < 1.3 * undisturbed);
}

TEST_CASE("attainment: a prefix that every replica has keeps no replica for long") {
    const Setup s = agents(0);
    CHECK(trial::run(s, 1).card.gpu_hours <
          1.1 * trial::run(without(Rule::prefix_cache, s), 1).card.gpu_hours);
}

TEST_CASE("attainment: a model without cache hits decides as without that rule") {
    const Setup s = slow_model(3.0, 8, 1.0);
    CHECK(trial::run(s, 1).card.gpu_hours == trial::run(without(Rule::prefix_cache, s), 1).card.gpu_hours);
}

}  // namespace attainment_test
