// What a trial orders, and how long its result lasts.
#include <doctest/doctest.h>

#include "plan/pipeline/trials/growth_check.hpp"

namespace dynaplan::plan::pipeline::trial_memory_test {
namespace {

// A half-loaded role that gets whatever a trial orders, and gives it back afterwards.
struct CheckedRole {
    explicit CheckedRole(std::int64_t replicas) : size{replicas} {
        tick.role = Role::decode;
        tick.ready = tick.counted_replicas = size;
        tick.startup = Seconds{120.0};
        demand.measured = true;
        demand.load = demand.served = tick.ready_engines() / 2.0;
        demand.busy_share = 1.0;
    }

    // Returns the highest order.
    std::int64_t run(int seconds, Symptom symptom, double level) {
        Replicas highest{};
        for (int passed = 0; passed < seconds; passed += 5) {
            tick.now += Seconds{5.0};
            demand.overloaded = demand.served >= full_share * tick.ready_engines();
            GrowthInput input{&tick, &demand, &capacity, {}};
            input.level[symptom] = level;
            Observation seen;
            seen.seconds = 5.0;
            seen.served = 500.0;
            seen.level = input.level;
            seen.tokens_per_s.decode = 1000.0;
            seen.utilization.decode = demand.served / tick.ready_engines();
            check.run({&input, 1}, seen, config);
            const Growth growth = check.of(input);
            if (delivers) tick.ready = tick.counted_replicas;
            tick.counted_replicas = growth.symptom ? growth.at_least : size;
            highest = std::max(highest, tick.counted_replicas);
        }
        return highest.count();
    }

    Replicas size;
    bool delivers = true;
    PlannerConfig config;
    RoleTick tick;
    Demand demand;
    Capacity capacity;
    GrowthCheck check;
};

TEST_CASE("trial: for a hot engine, the order follows the share of late requests, and a retry is smaller") {
    CheckedRole small{5};
    small.tick.fleet.hot = 0;
    small.demand.load = small.demand.served = 4.4;
    small.run(60, Symptom::late_requests, 0.0);
    CHECK(small.run(400, Symptom::late_requests, 0.2) == 10);
    REQUIRE(!small.check.present(Symptom::late_requests));
    CHECK(small.check.above_baseline({0.2, 0.0}).ttft == doctest::Approx(0.0));
    CHECK(small.check.above_baseline({0.5, 0.0}).ttft == doctest::Approx(0.3));
    CHECK(small.run(600, Symptom::late_requests, 0.2) == 7);

    CheckedRole oversized{6};
    oversized.tick.fleet.hot = 0;
    CHECK(oversized.run(400, Symptom::late_requests, 0.2) == 9);

    CheckedRole large{100};
    large.tick.fleet.hot = 0;
    large.demand.load = large.demand.served = 90.0;
    CHECK(large.run(400, Symptom::late_requests, 0.02) == 115);
}

TEST_CASE("trial: slow replicas are not cancelled while the role is full") {
    CheckedRole role{4};
    role.delivers = false;
    role.demand.served = 3.95;
    const std::int64_t ordered = role.run(60, Symptom::saturation, 1.0);
    REQUIRE(ordered > 4);
    role.run(200, Symptom::saturation, 0.0);
    CHECK(role.tick.counted_replicas.count() == ordered);
    role.demand.served = 3.0;
    role.run(10, Symptom::saturation, 0.0);
    CHECK(role.tick.counted_replicas.count() == 4);
}

TEST_CASE("trial: a limit is tested after a wait, which doubles each time that the symptom returns") {
    LearnedLimit limit;
    limit.learn(0.5, 2.0, true);
    for (const double wait_s : {1800.0, 3600.0, 7200.0, 7200.0}) {
        limit.age(wait_s, 2.0);
        CHECK(limit.share_at(2.0) == 0.5);
        limit.age(300.0, 2.0);
        CHECK(limit.share_at(2.0) > 0.55);
        limit.confirm();
    }
    limit.observe(0.55);
    CHECK(limit.share_at(2.0) == 0.5);
    limit.observe(0.6);
    CHECK(limit.share_at(2.0) == 1.0);
}

TEST_CASE("trial: a limit that takes over from a batch limit gets the first wait again") {
    LearnedLimit limit;
    limit.learn(0.97, 2.0, true);
    limit.age(1810.0, 2.0);
    limit.confirm();
    limit.scale(0.5, true);
    CHECK(limit.share_at(1.0) < 0.5);
    limit.age(2500.0, 1.0);
    CHECK(limit.share_at(1.0) == 1.0);
}

TEST_CASE("trial: a limit that is only a guess, or refuted, is gone within minutes") {
    LearnedLimit guess;
    guess.learn(0.5, 2.0, false);
    LearnedLimit refuted;
    refuted.learn(0.5, 2.0, true);
    refuted.refute();
    CHECK_FALSE(refuted.reached_at(0.5));
    for (LearnedLimit* limit : {&guess, &refuted}) {
        limit->age(620.0, 2.0);
        CHECK(limit->share_at(2.0) == 1.0);
    }
}

}  // namespace
}  // namespace dynaplan::plan::pipeline::trial_memory_test
