// Engines whose passes get much slower at batches that have not run yet.
#include <algorithm>
#include <cstddef>
#include <cstdint>

#include <doctest/doctest.h>

#include "support/field_fleet.hpp"
#include "support/scraping_planner.hpp"

namespace cliff_test {
namespace {

using namespace dynaplan;

constexpr double hour_s = 3600.0;

trial::Setup fleet_of(double (*pass_ms)(double), double rps, std::int64_t replicas, double hours) {
    constexpr int slots = 128;
    trial::Setup s = support::field_fleet({sim::Shape::constant, rps}, replicas);
    s.length = Seconds{hours * hour_s};
    s.planner.ttft = Millis{4000};
    s.planner.itl = Millis{200};
    s.fleet.traffic.isl = {200.0, 0.1, 1000};
    sim::EngineConfig& engine = s.fleet.role.decode.engine;
    engine.max_num_seqs = slots;
    engine.pass_time.affine = {Seconds{0.0}, Seconds{2e-4}, Seconds{0.0}, Seconds{0.0}};
    for (int requests = 1; requests <= slots; ++requests) {
        const auto batch = static_cast<double>(requests);
        engine.pass_time.decode.rows.push_back({batch, {{{0.0, Millis{pass_ms(batch)}}}}});
    }
    s.planner.capabilities = {};
    trial::match(s);
    return s;
}

struct Part {
    double attainment = 1.0;
    double replicas = 0.0;
    std::int64_t fewest = INT64_MAX;
    std::int64_t most = 0;
};

Part from_hour(const trial::Outcome& outcome, double hour) {
    Part part;
    double known = 0.0;
    double missed = 0.0;
    double count = 0.0;
    const auto& stretches = outcome.course.stretches;
    for (auto i = static_cast<std::size_t>(Seconds{hour * hour_s} / outcome.course.stretch);
         i < stretches.size(); ++i) {
        known += static_cast<double>(stretches[i].known);
        missed += static_cast<double>(stretches[i].missed);
        part.replicas += (static_cast<double>(stretches[i].target.decode) - part.replicas) / ++count;
        part.fewest = std::min<std::int64_t>(part.fewest, stretches[i].target.decode);
        part.most = std::max<std::int64_t>(part.most, stretches[i].target.decode);
    }
    part.attainment = 1.0 - missed / known;
    return part;
}

TEST_CASE("cliff: the fleet does not keep returning to a size that fell behind") {
    const auto jumping = [](double batch) { return 60.0 + 1.2 * batch + (batch > 32.0 ? 140.0 : 0.0); };
    const trial::Setup s = fleet_of(jumping, 9.0, 6, 8.0);
    for (const trial::Outcome& outcome :
         {trial::run(s, 1), support::run_scraped(s, support::PageStyle::vllm, 2)}) {
        CHECK(from_hour(outcome, 3.0).attainment >= 0.99);
        CHECK(from_hour(outcome, 3.0).replicas <= 6.5);
        CHECK(from_hour(outcome, 0.0).most <= 12);
    }
}

TEST_CASE("cliff: engines that are slow for some minutes keep no replicas for long") {
    trial::Setup s = fleet_of([](double batch) { return 48.0 + 3.4 * batch; }, 9.0, 6, 3.0);
    const std::int64_t usual = from_hour(trial::run(s, 1), 2.0).most;
    for (std::int64_t replica = 0; replica < 6; ++replica)
        s.fleet.faults.push_back(
            {Role::decode, replica, sim::Fault::Kind::slow, Seconds{1200}, Seconds{1320}});
    const trial::Outcome outcome = trial::run(s, 1);
    REQUIRE(from_hour(outcome, 0.0).attainment < 0.995);
    CHECK(from_hour(outcome, 1.0).most <= usual + 2);
    CHECK(from_hour(outcome, 2.0).most <= usual + 1);
}

TEST_CASE("cliff: a short slowdown that nearly puts the target out of reach only doubles the fleet") {
    const auto flattening = [](double batch) { return 50.0 + 150.0 * batch / (batch + 12.0) + 0.3 * batch; };
    trial::Setup s = fleet_of(flattening, 12.0, 6, 0.5);
    for (std::int64_t replica = 0; replica < 6; ++replica)
        s.fleet.faults.push_back(
            {Role::decode, replica, sim::Fault::Kind::slow, Seconds{100}, Seconds{140}, 2.2});
    for (const trial::Outcome& outcome :
         {trial::run(s, 1), support::run_scraped(s, support::PageStyle::vllm, 1)}) {
        CHECK(from_hour(outcome, 0.0).most <= 14);  // a seventh replica may be ready by then
        CHECK(from_hour(outcome, 0.15).attainment >= 0.99);
    }
}

TEST_CASE(
    "cliff: a scale-down reaches larger batches in small steps, which show that the passes get steeper") {
    const auto steeper = [](double batch) { return 48.0 + 0.8 * batch + 0.04 * batch * batch; };
    const trial::Setup s = fleet_of(steeper, 9.0, 12, 1.0);
    for (const trial::Outcome& outcome :
         {trial::run(s, 1), support::run_scraped(s, support::PageStyle::vllm, 1)}) {
        CHECK(from_hour(outcome, 0.0).attainment >= 0.99);
        CHECK(from_hour(outcome, 0.0).fewest <= 5);
    }
}

}  // namespace
}  // namespace cliff_test
