// Pools whose speeds, prices and start-up times change. POOL_CHANGE_SEEDS is the number of seeds.
#include <algorithm>
#include <cmath>
#include <cstdint>
#include <numeric>
#include <random>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "sim/unattended/setting.hpp"
#include "steady_rig.hpp"

namespace dynaplan::unattended::pool_changes_test {
namespace {

// Calls `check` with a function that draws from a range.
template <class Check>
void for_each_seed(const Check& check, std::set<unsigned> seeds = {}) {
    for (unsigned seed = 0; seed < setting("POOL_CHANGE_SEEDS", 6); ++seed) seeds.insert(seed);
    for (const unsigned seed : seeds) {
        CAPTURE(seed);
        std::mt19937 engine{seed};
        check([&](double low, double high) {
            return low + (high - low) * static_cast<double>(engine() % 1000) / 1000.0;
        });
    }
}

// The mean price of an hour, for the replicas that are ready or starting.
double price_over(Rig& fleet, double seconds) {
    double sum = 0.0;
    fleet.run(seconds, [&] {
        for (const Engines& pool : fleet.fleet.engines(Role::decode).pools())
            sum += pool.pool().config.price.value_or(0.0) * static_cast<double>(pool.held());
    });
    return sum * step_s / seconds;
}

TEST_CASE("pool changes: a lower price never gives a dearer mix, even after losses") {
    for_each_seed([](const auto& draw) {
        const double load = draw(2.0, 12.0);
        const double price = draw(0.5, 6.0);
        const auto losses = static_cast<int>(draw(0.0, 4.0));
        const auto cost = [&](double cheap) {
            SteadyRig fleet{{priced("cheap", cheap), priced("dear", 7.0, static_cast<int>(load) + 2)}};
            fleet.load = load;
            fleet.run(1200);
            for (int i = 0; i < losses; ++i) {
                fleet.pool(0).set_stock(0);
                fleet.run(10);
                fleet.pool(0).set_stock(100);
                fleet.run(900);
            }
            return price_over(fleet, 2 * hour_s);
        };
        const double usual = cost(price);
        CHECK(cost(price / 2.0) <= 1.01 * usual);
        CHECK(cost(0.0) <= 1.01 * usual);
    });
}

TEST_CASE("pool changes: hours after a change of speed, the mix costs little more than the best pool alone") {
    std::vector<double> ratios;
    const auto check = [&](const auto& draw) {
        const double load = draw(6.0, 16.0);
        std::vector pools{priced("a", draw(1.0, 7.0), 0, draw(1.0, 2.5)), priced("b", draw(3.0, 7.0), 20)};
        const std::vector slownesss{draw(1.0, 2.0), draw(1.0, 2.0)};
        const auto cost = [&](const std::vector<Pool>& used, const std::vector<double>& later) {
            SteadyRig fleet{used};
            fleet.load = load;
            fleet.run(1800);
            for (std::size_t i = 0; i < used.size(); ++i) fleet.pool(i).set_slowness(later[i]);
            fleet.run(4 * hour_s);
            return price_over(fleet, 2 * hour_s);
        };
        const double mixed = cost(pools, slownesss);
        pools[0].initial = 20;
        ratios.push_back(mixed /
                         std::min(cost({pools[0]}, {slownesss[0]}), cost({pools[1]}, {slownesss[1]})));
        CHECK(ratios.back() <= 1.5);  // the limit that the pools guide states
    };
    for_each_seed(check, {152, 695});  // These move to a pool that became faster while it was empty.
    const double mean = std::reduce(ratios.begin(), ratios.end()) / static_cast<double>(ratios.size());
    MESSAGE("mean ", mean, ", above 1.05: ", std::ranges::count_if(ratios, [](double r) { return r > 1.05; }),
            " of ", ratios.size(), ", highest ", std::ranges::max(ratios));
    CHECK(mean <= 1.05);
}

TEST_CASE("pool changes: a pool that became faster while it was empty does not spoil the model") {
    SteadyRig fleet{{priced("a", 1.44, 0, 2.49), priced("b", 5.19, 20)}};
    fleet.load = 14.9;
    fleet.run(1800);
    REQUIRE(fleet.ready(0) == 0);
    fleet.pool(0).set_slowness(1.02);
    fleet.pool(1).set_slowness(1.1);
    fleet.run(hour_s);
    CHECK(fleet.ready(1) == 0);
    CHECK(fleet.ready(0) <= 20);
}

TEST_CASE("pool changes: a move away from a pool that became slower ends with the replicas that it needs") {
    SteadyRig fleet{{priced("a", 1.0, 0, 2.3155), priced("b", 3.36, 20)}};
    fleet.load = 11.19;
    fleet.run(1800);
    fleet.pool(0).set_slowness(1.647);
    fleet.pool(1).set_slowness(1.278);
    fleet.run(hour_s);
    CHECK(fleet.ready(1) == 0);
    CHECK(fleet.ready(0) <= 28);
}

TEST_CASE("pool changes: without pools too, engines that become much faster give up their spare replicas") {
    for (const double after : {0.8, 0.95, 1.1}) {
        CAPTURE(after);
        const auto replicas = [&](double before) {
            SteadyRig fleet{without_pools(23, before)};
            fleet.load = 9.0;
            fleet.run(hour_s);
            fleet.pool(0).set_slowness(after);
            fleet.run(hour_s);
            return fleet.ready(0);
        };
        CHECK(replicas(1.6) <= replicas(after) + 1);
    }
}

TEST_CASE("pool changes: pools cover a rise as soon as one pool alone, when starts become slow") {
    for_each_seed([](const auto& draw) {
        const auto startup_s = static_cast<int>(draw(60.0, 700.0));
        const auto budget = static_cast<std::int64_t>(draw(8.0, 20.0));
        const double price = draw(2.0, 9.0);
        const auto late_s = [&](const std::vector<Pool>& pools) {
            SteadyRig fleet{pools, {{"max_gpu_budget", budget}}};
            fleet.load = 3.0;
            fleet.run(1500);
            for (std::size_t i = 0; i < pools.size(); ++i) fleet.pool(i).set_startup(startup_s);
            fleet.load = 6.0;
            return 1800.0 * (1.0 - fleet.run(1800));
        };
        CHECK(late_s({priced("a", 2.0, 1), priced("b", price, 4)}) <= late_s({priced("a", 2.0, 4)}) + 15.0);
    });
}

TEST_CASE("pool changes: a probe on a bad node does not settle a pool's speed") {
    for (const double slowness : {3.0, 6.0}) {
        SteadyRig fleet{{priced("cheap", 3.0, 0, slowness), priced("dear", 7.0, 6)}};
        fleet.run(900);
        REQUIRE(fleet.ready(0) == 0);
        fleet.pool(0).set_slowness(1.0);
        fleet.run(hour_s);
        CHECK(fleet.ready(1) == 0);
    }
}

TEST_CASE("pool changes: the wait between the probes of a slow pool doubles") {
    SteadyRig fleet{{priced("tiny", 0.1, 0, 6.0), priced("large", 7.0, 6)}};
    fleet.run(8 * hour_s);
    int probes = 0;
    bool probing = false;
    for (const ScaleTo& scale : fleet.decisions) {
        const bool before = std::exchange(probing, count_of(scale.pools, "tiny") > Replicas{0});
        probes += probing && !before ? 1 : 0;
    }
    CHECK(probes == 4);  // at once, and after about 1, 3 and 7 hours
}

TEST_CASE("pool changes: when the only pool in use becomes slower, another one is cheaper") {
    SteadyRig fleet{{priced("cheap", 3.0), priced("dear", 7.0, 6)}};
    fleet.run(1200);
    REQUIRE(fleet.ready(1) == 0);
    fleet.pool(0).set_slowness(3.0);
    fleet.run(1800);
    CHECK(fleet.ready(0) == 0);
    CHECK(fleet.run(1200) == 1.0);
}

TEST_CASE("pool changes: an order stays until its fallback is ready, and is then cut to one replica") {
    SteadyRig fleet{{priced("cheap", 2.0), priced("dear", 7.0, 6)}};
    fleet.run(1200);
    const std::int64_t ordered = fleet.target(0);
    fleet.pool(0).set_stock(0);
    fleet.pool(0).set_startup(100 * hour_s);
    fleet.run(5);
    fleet.pool(0).set_stock(100);
    for (int t = 0; fleet.ready(1) == 0 && t < 600; t += 5) {
        CHECK(fleet.target(0) >= ordered);
        fleet.run(5);
    }
    fleet.run(300);
    CHECK(fleet.target(0) <= 1);
    CHECK(fleet.run(600) == 1.0);
}

TEST_CASE("pool changes: missing data cancels no order") {
    SteadyRig fleet{{priced("cheap", 2.0), priced("dear", 7.0, 6)}};
    fleet.run(1200);
    fleet.pool(0).set_stock(2);
    fleet.run(900);
    const std::int64_t asked = fleet.target(0);
    REQUIRE(asked > 2);
    fleet.feed(DiscoveryChanged{false});
    fleet.run(30);
    CHECK(fleet.target(0) == asked);
}

TEST_CASE("pool changes: replicas that live for a few start-up times cost no more than the dear pool alone") {
    for (const int life_s : {120, 300, 600}) {
        CAPTURE(life_s);
        SteadyRig fleet{{priced("spot", 4.0), priced("on-demand", 7.0, 6)}};
        fleet.run(1200);
        double price = 0.0;
        for (int t = 0; t < 4 * hour_s; t += life_s) {
            fleet.pool(0).set_stock(0);
            price += 5.0 * price_over(fleet, 5);
            fleet.pool(0).set_stock(100);
            price += (life_s - 5.0) * price_over(fleet, life_s - 5);
        }
        SteadyRig alone{{priced("on-demand", 7.0, 6)}};
        alone.run(1200);
        CHECK(price / (4 * hour_s) <= 1.05 * price_over(alone, hour_s));
    }
}

TEST_CASE("pool changes: prices that wander move the fleet rarely") {
    SteadyRig fleet{{priced("a", 3.0), priced("b", 3.0, 6)}};
    fleet.run(1200);
    int moves = 0;
    for (int i = 0; i < 48; ++i) {
        const bool in_first = fleet.ready(0) > fleet.ready(1);
        const double swing = i % 2 == 0 ? 0.45 : -0.45;
        fleet.feed(ConfigChanged{{{"pools.a.price", 3.0 + swing}, {"pools.b.price", 3.0 - swing}}});
        fleet.run(300);
        moves += in_first != (fleet.ready(0) > fleet.ready(1)) ? 1 : 0;
    }
    CHECK(moves <= 3);
}

TEST_CASE("pool changes: an advisory planner states the final mix") {
    SteadyRig fleet{{priced("spot", 1.3), priced("on-demand", 7.0, 5)}, {{"advisory", true}}};
    fleet.run(900);
    CHECK(fleet.result(0).replicas == Replicas{5});
    CHECK(fleet.result(1).replicas == Replicas{0});
}

}  // namespace
}  // namespace dynaplan::unattended::pool_changes_test
