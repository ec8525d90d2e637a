// The default preset in closed loop with a fleet, a bus and an operator that misbehave.
#include <cstdint>

#include <doctest/doctest.h>

#include "default_preset.hpp"

namespace default_preset_faults_test {

using namespace dynaplan;
using namespace dynaplan::sim;

namespace {

constexpr std::uint64_t seeds[]{1, 2};

Setup steady(Mode mode, double rate, std::int64_t replicas) {
    Setup s = setup_of(mode);
    s.fleet.traffic.load.rate = rate;
    for (const Role role : all_roles) s.fleet.role[role].replicas = replicas;
    return s;
}

}  // namespace

TEST_CASE("default preset: lost, doubled and late reports change nothing for the fleet") {
    for (const std::uint64_t seed : seeds) {
        Setup s = steady(Mode::disagg, 20.0, 3);
        s.fleet.channel = {0.1, 0.05, 0.05, Seconds{3}};
        const Run r = run(s, seed);
        INFO("seed " << seed << r.story());
        CHECK(r.violations.empty());
        CHECK(reversals(r) == 0);
        CHECK(r.last.attainment > 0.9);
    }
}

TEST_CASE("default preset: an engine that is not heard does not shrink the fleet, nor one that is stuck") {
    for (const Fault::Kind kind : {Fault::Kind::silent, Fault::Kind::stuck}) {
        for (const std::uint64_t seed : seeds) {
            Setup s = steady(Mode::decode, 18.0, 4);
            s.fleet.faults = {{Role::decode, 1, kind, Seconds{600}}};
            const Run r = run(s, seed);
            INFO("seed " << seed << r.story());
            CHECK(r.violations.empty());
            CHECK(r.in_force(Role::decode, Replicas{4}, Seconds{1200}) >= Replicas{3});
        }
    }
}

TEST_CASE("default preset: a slow engine and a crash are lived with") {
    for (const std::uint64_t seed : seeds) {
        Setup s = steady(Mode::disagg, 18.0, 3);
        s.fleet.faults = {{Role::decode, 0, Fault::Kind::slow, Seconds{300}, Seconds{900}, 3.0},
                          {Role::prefill, 1, Fault::Kind::crash, Seconds{1000}}};
        const Run r = run(s, seed);
        INFO("seed " << seed << r.story());
        CHECK(r.violations.empty());
        CHECK(r.last.attainment > 0.9);
    }
}

TEST_CASE("default preset: traffic that cannot be read takes nothing away that is needed") {
    for (const std::uint64_t seed : seeds) {
        Setup s = steady(Mode::disagg, 18.0, 3);
        s.fleet.traffic_outages = {{Seconds{700}, Seconds{2400}}};
        const Run r = run(s, seed);
        INFO("seed " << seed << r.story());
        CHECK(r.violations.empty());
        // 3P3D serve it: what is beyond them may go, as the engines' own reports are known all the time.
        for (const Role role : all_roles) {
            CHECK(r.in_force(role, Replicas{3}, Seconds{2400}) >= Replicas{3});
        }
        CHECK(r.last.attainment > 0.9);
    }
}

TEST_CASE("default preset: the planner follows the load although nobody acknowledges its decisions") {
    for (const std::uint64_t seed : seeds) {
        Setup s = steady(Mode::disagg, 6.0, 2);
        s.fleet.acknowledge.when = Acknowledge::When::never;
        s.fleet.traffic.load = {Shape::ramp, 6.0, 30.0, Seconds{300}, Seconds{3000}};
        s.length = Seconds{4500};
        const Run r = run(s, seed);
        INFO("seed " << seed << r.story());
        CHECK(r.violations.empty());
        CHECK(r.last.attainment > 0.99);
        CHECK(r.decisions.size() >= 2);
        CHECK(r.target.decode > Replicas{2});
    }
}

TEST_CASE("default preset: replicas that never start are given up once the load is gone") {
    for (const std::uint64_t seed : seeds) {
        Setup s = steady(Mode::decode, 6.0, 1);
        s.fleet.traffic.load = {Shape::step, 6.0, 24.0, Seconds{600}};
        s.fleet.traffic.load.until = Seconds{1200};
        s.fleet.role.decode.startup.never = 1.0;
        s.length = Seconds{3600};
        const Run r = run(s, seed);
        INFO("seed " << seed << r.story());
        CHECK(r.violations.empty());
        CHECK(r.most(Role::decode, Replicas{1}, Seconds{600}, Seconds{1500}) > Replicas{1});
        CHECK(r.target.decode == Replicas{1});
    }
}

TEST_CASE("default preset: replicas that serve unheard are not taken for ones that never started") {
    // Without an inventory and discovery, and only the first 4 workers reach the bus.
    struct HalfDeaf {
        Effects step(const Event& event) {
            const auto* report = std::get_if<FpmArrived>(&event.body);
            const bool lost = std::holds_alternative<InventoryRead>(event.body) ||
                              std::holds_alternative<EngineJoined>(event.body) ||
                              (report != nullptr && std::stoi(std::string{report->fpm.worker_id}) > 4);
            return lost ? Effects{} : planner.step(event);
        }
        plan::Planner planner;
    };
    Setup s = steady(Mode::agg, 12.0, 4);
    s.planner.enable_throughput_scaling = s.fleet.traffic_source = false;
    s.planner.max_gpu_budget = 64;
    s.fleet.traffic.load = {Shape::step, 12.0, 30.0, Seconds{600}};
    HalfDeaf listener{plan::Planner{s.planner}};
    Fleet fleet{s.fleet, 1};
    ClosedLoop loop{listener, fleet, LoopLimits{.minimum = {}, .budget = {}}};
    loop.run_until(at_seconds(6000.0));
    for (const TargetChange& change : fleet.book().targets()) {
        INFO(seconds_of(change.at), " s: ", change.from.count(), " to ", change.to.count());
        CHECK((change.at < at_seconds(600.0) || change.to >= std::min(change.from, Replicas{7})));
    }
    CHECK(fleet.scores(at_seconds(1800.0)).attainment > 0.95);
}

TEST_CASE("default preset: readings of the traffic that miss half of the requests, or count them twice") {
    for (const double counted : {0.5, 2.0}) {
        for (const std::uint64_t seed : seeds) {
            Setup s = steady(Mode::disagg, 10.0, 2);
            s.fleet.traffic.load = {Shape::step, 10.0, 20.0, Seconds{900}};
            s.fleet.traffic_counted = counted;
            const Run r = run(s, seed);
            INFO("counted " << counted << " seed " << seed << r.story());
            CHECK(r.violations.empty());
            // 3P3D serve it: engines that miss their targets are believed, whatever the readings say.
            CHECK(r.last.attainment > 0.9);
            for (const Role role : all_roles) CHECK(r.target[role] <= Replicas{8});
        }
    }
}

}  // namespace default_preset_faults_test
