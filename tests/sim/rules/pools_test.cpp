// The stage mix in a closed loop: which pools carry the load, and how it moves between them.
#include <doctest/doctest.h>

#include "plan/planner_state.hpp"
#include "steady_rig.hpp"

namespace dynaplan::unattended::pools_test {
namespace {

// The load has settled in the cheap pool, and both speeds are known.
struct OnCheapPool : SteadyRig {
    explicit OnCheapPool(const Settings& settings = {})
        : SteadyRig{{priced("cheap", 2.0), priced("dear", 7.0, 6)}, settings} {
        run(1200);
        REQUIRE(ready(0) >= 5);
        REQUIRE(ready(1) == 0);
    }
};

TEST_CASE("pools: the cheap pool is filled to its maximum, without a dip in capacity") {
    std::vector pools{priced("reserved", 2.0), priced("on-demand", 7.0, 6)};
    pools[0].config.max_replicas = 3;
    SteadyRig fleet{pools};
    CHECK(fleet.run(1800) == 1.0);
    CHECK(fleet.ready(0) == 3);
    CHECK(fleet.ready(1) == 2);
    CHECK(fleet.result(0).reason == PoolReason::maximum);
    CHECK(fleet.result(1).reason == PoolReason::cheapest);
    CHECK(fleet.result(0).startup.value().count() == doctest::Approx(steady_startup_s).epsilon(0.1));
    CHECK(fleet.decided(Reason::pool_change));
    fleet.decisions.clear();
    fleet.run(7200);
    CHECK(fleet.decisions.empty());
}

TEST_CASE("pools: without prices, the order of the list is the preference") {
    SteadyRig fleet{{priced("first", {}, 0, 1.5), priced("second", {}, 6), priced("third", {})}};
    fleet.run(1800);
    CHECK(fleet.ready(0) >= 7);
    CHECK(fleet.ready(1) == 0);
    CHECK(!fleet.result(2).replica_rps);
    CHECK(!fleet.result(0).price_per_million_tokens);
}

TEST_CASE("pools: a slower type is used only if its measured capacity is cheaper") {
    for (const double price : {2.0, 5.0}) {
        CAPTURE(price);
        SteadyRig fleet{{priced("small", price, 0, 1.7), priced("large", 7.0, 6)}};
        fleet.run(7200);
        CHECK(fleet.run(1200) == 1.0);
        CHECK(fleet.ready(price < 3.0 ? 1 : 0) == 0);
        const double rps = fleet.result(0).replica_rps.value();
        CHECK(rps == doctest::Approx(fleet.pool(0).replica_rps()).epsilon(0.15));
        CHECK(fleet.result(1).replica_rps.value() ==
              doctest::Approx(fleet.pool(1).replica_rps()).epsilon(0.15));
        CHECK(fleet.result(0).price_per_million_tokens.value() ==
              doctest::Approx(price / (rps * 700 * 3600e-6)).epsilon(0.02));
    }
}

TEST_CASE("pools: a few slow replicas are not worth holding the fast ones down") {
    std::vector pools{priced("slow", 1.0, 0, 2.5), priced("fast", 7.0, 12)};
    pools[0].config.max_replicas = 2;
    SteadyRig fleet{pools};
    fleet.load = 10.0;
    fleet.run(1800);
    CHECK(fleet.result(0).replica_rps);
    CHECK(fleet.ready(0) == 0);
}

TEST_CASE("pools: behind round robin, a fast replica counts only as much as a slow one") {
    std::vector pools{priced("fast", 1.0, 3), priced("slow", 3.0, 9, 1.6)};
    pools[0].config.max_replicas = 3;
    Deployment deployment = steady_deployment(pools);
    deployment.round_robin = true;
    SteadyRig fleet{deployment, {}};
    fleet.load = 5.0;
    fleet.run(1800);
    CHECK(fleet.run(1800) == 1.0);
    CHECK(fleet.ready(1) <= 10);
}

TEST_CASE("pools: each pool has its own batch limit") {
    std::vector pools{priced("narrow", 6.0), priced("wide", 7.0, 6)};
    pools[0].slots = 16;
    SteadyRig fleet{pools};
    fleet.load = 2.0;
    fleet.run(1800);
    CHECK(fleet.result(0).replica_rps.value() < 0.7 * fleet.result(1).replica_rps.value());
    CHECK(fleet.ready(0) <= 1);  // one is cheaper than a third wide one
}

TEST_CASE(
    "pools: replicas that do not come are ordered in the next pool, and the load returns without a dip") {
    OnCheapPool fleet;
    SUBCASE("acknowledged at once") {}
    SUBCASE("acknowledged when all are ready") { fleet.deployment.acknowledges_when_ready = true; }
    SUBCASE("restarted at each step") { fleet.restarts = true; }
    fleet.pool(0).set_stock(5);
    fleet.load = 7.0;
    fleet.run(400);
    CHECK(fleet.run(3600) == 1.0);
    CHECK(fleet.decided(Reason::pool_fallback));
    CHECK(fleet.target(0) > 5);
    CHECK(fleet.result(0).reason == PoolReason::unavailable);
    CHECK(fleet.result(0).unavailable_since);
    CHECK(fleet.result(1).reason == PoolReason::fallback);
    fleet.pool(0).set_stock(100);
    CHECK(fleet.run(300) == 1.0);
    CHECK(fleet.ready(1) == 0);
    CHECK(!fleet.result(0).unavailable_since);
    CHECK(fleet.result(0).startup.value().count() < 100.0);
}

TEST_CASE("pools: lost or unschedulable replicas are ordered elsewhere at once") {
    OnCheapPool fleet;
    SUBCASE("lost") { fleet.pool(0).set_stock(0); }
    SUBCASE("unschedulable") {
        fleet.pool(0).set_stock(fleet.ready(0));
        fleet.on_inventory = [&](InventoryRead& read) {
            if (read.pool == "cheap") read.unschedulable = Replicas{fleet.target(0) - fleet.pool(0).held()};
        };
        fleet.load = 6.0;
    }
    fleet.run(45);
    CHECK(fleet.target(1) > 0);
    fleet.run(150);
    CHECK(fleet.run(600) == 1.0);
}

TEST_CASE("pools: a fallback is cancelled if the pods of the first pool come back before it") {
    std::vector pools{priced("cheap", 2.0), priced("dear", 7.0, 6)};
    pools[1].startup_s = 300;
    SteadyRig fleet{pools};
    fleet.run(1200);
    fleet.pool(0).set_stock(2);
    fleet.run(20);
    REQUIRE(fleet.target(1) > 0);
    fleet.pool(0).set_stock(100);
    fleet.run(150);
    CHECK(fleet.target(1) == 0);
}

TEST_CASE("pools: the error budget bounds the load in a pool that keeps losing its replicas") {
    const auto attainment_and_spot = [](double target) {
        OnCheapPool fleet{{{"slo_attainment", target}}};
        constexpr int rounds = 24;
        double met = 0.0;
        double spot = 0.0;
        for (int i = 0; i < rounds; ++i) {
            spot += static_cast<double>(fleet.ready(0)) / rounds;
            fleet.pool(0).set_stock(0);
            met += fleet.run(300) / 6.0 / rounds;
            fleet.pool(0).set_stock(100);
            met += fleet.run(1500) * 5.0 / 6.0 / rounds;
        }
        return std::pair{met, spot};
    };
    const auto [strict, strict_spot] = attainment_and_spot(99.0);
    const auto [loose, loose_spot] = attainment_and_spot(90.0);
    CHECK(strict >= 0.985);
    CHECK(loose >= 0.9);
    CHECK(loose_spot > 1.5 * strict_spot);
}

TEST_CASE("pools: losses that an operator has the planner forget get no cover") {
    OnCheapPool fleet;
    for (int i = 0; i < 8; ++i) {
        fleet.run(600);
        fleet.pool(0).set_stock(0);
        fleet.run(300);
        fleet.pool(0).set_stock(100);
    }
    bool is_covered = false;
    SUBCASE("nothing is forgotten") { is_covered = true; }
    SUBCASE("everything") { fleet.feed(LoadForgotten{}); }
    SUBCASE("their period") { fleet.feed(LoadForgotten{at_seconds(1200.0), at_seconds(fleet.now)}); }
    fleet.run(600);
    CHECK((fleet.target(1) > 0) == is_covered);
}

TEST_CASE("pools: a fallback is not given up for one tick when a slower pool returns") {
    for (const double load : {1.05, 1.2, 1.4, 2.1, 2.4}) {
        for (const double price : {3.0, 3.5, 4.0, 5.0}) {
            CAPTURE(load);
            CAPTURE(price);
            SteadyRig fleet{{priced("spot", 1.0, 0, 1.6), priced("on-demand", price, 3)}};
            fleet.load = load;
            fleet.run(1200);
            fleet.pool(0).set_stock(0);
            fleet.run(200);
            fleet.pool(0).set_stock(100);
            bool gave_up = false;
            for (int i = 0; i < 40; ++i) {
                const std::int64_t before = fleet.target(1);
                fleet.run(step_s);
                CHECK(!(gave_up && fleet.target(1) > before));
                gave_up = fleet.target(1) < before;
            }
        }
    }
}

TEST_CASE("pools: a quick pool covers a jump until the cheaper replicas are ready") {
    std::vector pools{priced("quick", 8.0), priced("usual", 4.0, 5)};
    pools[0].startup_s = 10;
    pools[1].startup_s = 400;
    SteadyRig fleet{pools, {{"startup_time_s", 400.0}}};
    fleet.run(1200);
    REQUIRE(fleet.ready(0) == 0);
    fleet.load = 5.5;
    fleet.run(90);
    CHECK(fleet.result(0).reason == PoolReason::bridge);
    CHECK(fleet.run(900) >= 0.98);
    CHECK(fleet.ready(0) == 0);
}

TEST_CASE("pools: budgets hold during a move between replicas of different sizes") {
    std::vector pools{priced("big", 3.0, 0, 0.5), priced("small", 7.0, 5)};
    pools[0].config.gpus = 2;
    SteadyRig fleet{pools, {{"max_gpu_budget", std::int64_t{8}}}};
    CHECK(fleet.run(2400) == 1.0);
    CHECK(fleet.ready(1) <= 1);
    fleet.load = 20.0;
    fleet.run(600);
    CHECK(fleet.most_gpus == 8);
    CHECK(fleet.stages().limit.reason == Reason::budget_capped);
}

TEST_CASE("pools: the power budget and the role's maximum bound the sum") {
    for (const bool power : {true, false}) {
        const Settings by_power{{"enable_power_awareness", true},
                                {"total_gpu_power_limit", std::int64_t{5000}}};
        SteadyRig fleet{{priced("a", 2.0), priced("b", 7.0, 5)},
                        power ? by_power : Settings{{"max_endpoint", std::int64_t{7}}}};
        fleet.on_inventory = [](InventoryRead& read) { read.watts = 700; };
        fleet.load = 12.0;
        fleet.run(1200);
        CHECK(fleet.most_gpus == 7);
        CHECK(fleet.stages().limit.reason ==
              (power ? Reason::power_budget_clamped : Reason::maximum_applied));
    }
}

TEST_CASE("pools: prices, minimums and maximums change at run time") {
    OnCheapPool fleet;
    fleet.feed(ConfigChanged{{{"pools.dear.price", 1.95}}});
    fleet.run(600);
    CHECK(fleet.ready(1) == 0);  // the saving does not pay for the overlap
    fleet.feed(ConfigChanged{{{"pools.dear.price", 1.0}, {"pools.cheap.min_replicas", std::int64_t{2}}}});
    CHECK(fleet.run(600) == 1.0);
    CHECK(fleet.ready(0) == 2);
    CHECK(fleet.result(0).reason == PoolReason::minimum);
    fleet.feed(ConfigChanged{{{"pools.dear.max_replicas", std::int64_t{0}}}});
    fleet.run(600);
    CHECK(fleet.ready(1) == 0);
    CHECK(fleet.ready(0) >= 5);
}

TEST_CASE("pools: a fleet goes to zero, and wakes in the pool that it has learned is cheapest") {
    SteadyRig fleet{{priced("slow", 5.0, 0, 2.0), priced("fast", 7.0, 5)},
                    {{"min_endpoint", std::int64_t{0}}}};
    fleet.run(1200);
    fleet.load = 0.0;
    fleet.run(3600);
    REQUIRE(fleet.gpus() == 0);
    fleet.load = 3.0;
    fleet.run(15);
    CHECK(fleet.decided(Reason::scale_from_zero));
    CHECK(fleet.target(0) == 0);
    CHECK(fleet.target(1) > 0);
}

TEST_CASE("pools: a schedule is met in the cheapest pool") {
    OnCheapPool fleet;
    fleet.feed(ScheduleSet{
        {{"launch", at_seconds(fleet.now + 300), at_seconds(fleet.now + 900), {{}, Replicas{12}}}}});
    fleet.run(300);
    CHECK(fleet.ready(0) == 12);
    CHECK(fleet.ready(1) == 0);
}

TEST_CASE("pools: a pool that misses the ITL target when idle is not used, however cheap") {
    SteadyRig fleet{{priced("tiny", 0.1, 0, 6.0), priced("large", 7.0, 6)}};
    fleet.run(600);
    CHECK(fleet.run(2700) == 1.0);  // the next probe is an hour after the first
    CHECK(fleet.result(0).reason == PoolReason::too_slow);
    CHECK(fleet.most_gpus <= 8);
}

TEST_CASE("pools: a dear pool is tried if the measured one is too slow, or fills the budget") {
    for (const double slowness : {6.0, 2.5}) {
        CAPTURE(slowness);
        SteadyRig fleet{{priced("tiny", 0.1, 6, slowness), priced("large", 7.0)},
                        {{"max_gpu_budget", std::int64_t{7}}}};
        fleet.run(1800);
        CHECK(fleet.run(1800) == 1.0);
        CHECK(fleet.most_gpus <= 7);
    }
}

TEST_CASE("pools: the budget counts the GPUs that the engines of each pool state") {
    // The engine of the tiny pool has the lowest id, so the role takes no size from the large one.
    std::vector pools{priced("tiny", 1.0, 1), priced("large", 2.0, 1)};
    pools[0].config.max_replicas = 1;
    SteadyRig fleet{pools, {{"max_gpu_budget", std::int64_t{20}}}};
    EngineJoined large{Role::decode, {fleet.pool(1).id(0), 0}, {}, "large"};
    large.capabilities.num_gpu = Gpus{8};
    fleet.feed(large);
    fleet.run(1200);
    CHECK(fleet.ready(1) == 2);
}

TEST_CASE("pools: workers that have joined and are all silent keep their counts") {
    SteadyRig fleet{{priced("cheap", 1.0, 2), priced("dear", 2.0, 1)}};
    fleet.feed(DiscoveryChanged{true});
    while (fleet.now < 30.0) {
        fleet.now += step_s;
        fleet.feed(TickDue{});
    }
    CHECK(fleet.target(0) == 2);
    CHECK(fleet.target(1) == 1);
}

TEST_CASE("pools: with no stock anywhere, every pool is asked, and the order stays bounded") {
    OnCheapPool fleet;
    fleet.pool(0).set_stock(2);
    fleet.pool(1).set_stock(0);
    fleet.run(7200);
    CHECK(fleet.most_gpus <= 24);
    CHECK(fleet.result(0).reason == PoolReason::unavailable);
    CHECK(fleet.result(1).reason == PoolReason::unavailable);
    CHECK(std::ranges::count(fleet.last.holds, Reason::pools_unavailable, &Hold::reason) == 1);
    fleet.pool(1).set_stock(100);
    fleet.run(400);
    CHECK(fleet.run(600) == 1.0);
}

TEST_CASE("pools: a worker that two pools claim counts in the first") {
    OnCheapPool fleet;
    fleet.feed(EngineJoined{Role::decode, {fleet.pool(0).id(0), 0}, {}, "dear"});
    fleet.decisions.clear();
    fleet.run(600);
    CHECK(fleet.stages().in_two_pools == Replicas{1});
    CHECK(fleet.decisions.empty());
}

TEST_CASE("pools: the replicas of a removed pool are left alone, and count against the budget") {
    OnCheapPool fleet;
    const std::int64_t left = fleet.ready(0);
    const PlannerConfig config =
        config_with(steady_deployment({fleet.pool(1).pool()}), {{"max_gpu_budget", left + 2}});
    plan::CarriedState carried = plan::StoredState::carry_over(fleet.planner, config);
    CHECK(carried.lost.back() == "pool cheap (replicas left running: " + std::to_string(left) + ")");
    fleet.planner = std::move(carried.planner);
    fleet.planner.resume(at_seconds(fleet.now));
    fleet.most_gpus = 0;
    // The planner takes a worker without a pool for any replica that is ready and has not reported yet. Here
    // a replica counts as ready only with its first report.
    std::int64_t reports = 0;
    fleet.on_report = [&](FpmArrived& report) {
        reports += report.fpm.worker_id.starts_with("dear") ? 1 : 0;
        return true;
    };
    fleet.on_inventory = [&](InventoryRead& read) {
        if (read.pool == "dear")
            read.ready = std::min(read.ready.value(), Replicas{std::exchange(reports, 0)});
    };
    fleet.run(900);
    CHECK(fleet.stages().without_pool == Replicas{left});
    CHECK(fleet.result(0).replica_rps);
    CHECK(fleet.ready(0) == left);
    CHECK(fleet.most_gpus == left + 2);
}

TEST_CASE("pools: a worker that reports after it has left the list is not a worker without a pool") {
    OnCheapPool fleet;
    fleet.feed(DiscoveryChanged{true});
    FpmArrived report{Role::decode, {}};
    report.fpm.worker_id = "draining";
    fleet.feed(report);
    fleet.run(5);
    CHECK(fleet.stages().without_pool == Replicas{0});
    fleet.feed(EngineJoined{Role::decode, {"draining", 0}, {}});
    fleet.run(5);
    CHECK(fleet.stages().without_pool == Replicas{1});
}

TEST_CASE("pools: a planner that is saved and loaded at each step decides the same") {
    const auto decisions = [](bool restarts) {
        SteadyRig fleet{{priced("small", 2.0, 0, 1.6), priced("large", 7.0, 6)}};
        fleet.restarts = restarts;
        fleet.run(900);
        fleet.pool(0).set_stock(3);
        fleet.run(600);
        return fleet.planner.save();
    };
    CHECK(decisions(true) == decisions(false));
}

}  // namespace
}  // namespace dynaplan::unattended::pools_test
