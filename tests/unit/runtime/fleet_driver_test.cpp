// The fleet driver with a real service, a fake fleet and a fake clock.
#include "runtime/fleet_driver.hpp"

#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "runtime/fixtures.hpp"

namespace dynaplan::runtime::fleet_driver_test {
namespace {

using Kind = port::FleetOutcome::Kind;

struct FakeFleet final : port::Fleet {
    [[nodiscard]] std::optional<port::FleetRefusal> refusal(const port::FleetTargets&) const override {
        return refuses;
    }
    void apply(port::FleetOrder order, std::function<void(const port::FleetOutcome&)> done) override {
        REQUIRE_FALSE(pending);
        orders.push_back(std::move(order));
        pending = std::move(done);
    }
    void answer(Kind kind) { std::exchange(pending, nullptr)({kind, "the answer"}); }

    std::optional<port::FleetRefusal> refuses;
    std::vector<port::FleetOrder> orders;
    std::function<void(const port::FleetOutcome&)> pending;
};

// The fleet starts empty, so the planner orders its minimum of one replica. The rig is also the gated store.
struct DriverRig final : decision::DecisionStore {
    DriverRig() {
        service.on_change = [this] { driver.reconcile(); };
        service.start(true);
        service.take(BusChanged{true});
        observe();
    }

    std::optional<decision::ReadAnswer> read() override { return store.read(); }
    std::optional<decision::CommitAnswer> commit(const decision::Transaction& transaction) override {
        auto refused = transaction.current ? driver.admit(transaction) : std::nullopt;
        if (store_down) refused = decision::CommitResult::failed;
        if (!refused) return store.commit(transaction);
        ++refused_commits;
        return decision::CommitAnswer{*refused, 0, {}};
    }

    void observe() { driver.observe({Role::decode, replicas, replicas, false, gpus, 300}); }
    void run(int seconds) {
        for (int i = 0; i < seconds; ++i) {
            clock.at += Seconds{1.0};
            service.wake();
            observe();
        }
    }
    void run_until_order() {
        for (int i = 0; i < 600 && !fleet.pending; ++i) run(1);
        REQUIRE(fleet.pending);
    }
    [[nodiscard]] DecisionState first_state() const { return store.state().records.at(0).state; }

    Replicas replicas{0};
    Gpus gpus{1};
    bool store_down = false;
    int refused_commits = 0;
    std::vector<std::string> warnings;
    HandClock clock;
    port::BusCounts bus;
    decision::MemoryStore store;
    FakeFleet fleet;
    Service service{plan::Planner{decode_config()}, {}, {clock, *this, bus}};
    FleetDriver driver{service, fleet, [this](bool warning, const std::string& line) {
                           if (warning) warnings.push_back(line);
                       }};
};

TEST_CASE("fleet driver: a decision is applied once and settled by the fleet's answer") {
    for (const Kind kind : {Kind::applied, Kind::unchanged, Kind::not_ready, Kind::failed}) {
        DriverRig rig;
        rig.run_until_order();
        rig.run(10);
        CHECK(rig.fleet.orders.size() == 1);
        REQUIRE(rig.fleet.orders[0].targets.size() == 1);
        CHECK(rig.fleet.orders[0].targets[0].role == Role::decode);
        CHECK(rig.fleet.orders[0].targets[0].replicas == Replicas{1});
        rig.fleet.answer(kind);
        const bool accepted = kind == Kind::applied || kind == Kind::unchanged;
        CHECK(rig.first_state() == (accepted ? DecisionState::acknowledged : DecisionState::failed));
    }
}

TEST_CASE("fleet driver: a pause stops a decision that has not been written yet") {
    DriverRig rig;
    rig.run_until_order();
    REQUIRE(rig.fleet.orders.at(0).may_write());
    REQUIRE(rig.service.reconfigure({{"pause_decode", true}}));
    CHECK_FALSE(rig.fleet.orders.at(0).may_write());
    rig.fleet.answer(Kind::failed);
    CHECK(rig.warnings == std::vector<std::string>{"decision 0: not_ready: Scaling is paused."});

    REQUIRE(rig.service.reconfigure({{"pause_decode", false}}));
    rig.run_until_order();
    CHECK(rig.fleet.orders.at(1).may_write());
}

TEST_CASE("fleet driver: a pinned role moves towards its pin, and below it only for a budget") {
    DriverRig rig;
    rig.run_until_order();
    const auto passes = [&rig](std::int64_t from, std::int64_t pin) {  // the order is for 1 replica
        rig.replicas = Replicas{from};
        rig.observe();
        rig.service.pinned.decode = Replicas{pin};
        return rig.fleet.orders.at(0).may_write();
    };
    CHECK(passes(0, 1));
    CHECK(passes(0, 6));
    CHECK(passes(6, 0));
    CHECK_FALSE(passes(0, 0));
    CHECK_FALSE(passes(6, 6));
    CHECK_FALSE(passes(6, 2));
    rig.service.take(ReplicaLimits{.role = {std::nullopt, Replicas{2}}});
    CHECK_FALSE(passes(6, 6));
    rig.service.take(ReplicaLimits{.role = {std::nullopt, Replicas{1}}});
    CHECK(passes(6, 6));
}

TEST_CASE("fleet driver: a paused role does not stop the decisions of the other role") {
    PlannerConfig config = decode_config();
    config.mode = Mode::disagg;
    config.paused.prefill = true;
    Rig rig{config};
    FakeFleet fleet;
    FleetDriver driver{rig.service, fleet, [](bool, const std::string&) {}};
    rig.service.start(true);
    rig.service.take(BusChanged{true});
    for (const Role role : all_roles) driver.observe({role, Replicas{0}, Replicas{0}, false, Gpus{1}});
    rig.run(20.0, {}, 0);
    driver.reconcile();
    CHECK(fleet.orders.at(0).targets.at(1).replicas == Replicas{1});
    CHECK(fleet.orders.at(0).may_write());
}

TEST_CASE("fleet driver: an order carries the costs from the time of the decision") {
    DriverRig rig;
    rig.service.on_change = nullptr;
    for (int i = 0; i < 60 && rig.service.coordinator().open() == nullptr; ++i) {
        rig.clock.at += Seconds{1.0};
        rig.service.wake();
    }
    rig.gpus = Gpus{4};
    rig.observe();
    CHECK(rig.fleet.orders.at(0).targets.at(0).cost.gpus == Gpus{1});
    CHECK(rig.fleet.orders.at(0).targets.at(0).cost.watts == 300);
}

TEST_CASE("fleet driver: an order carries the configured GPUs when the fleet reports none") {
    PlannerConfig config = decode_config();
    config.decode_engine_num_gpu = 2;
    Rig rig{config};
    FakeFleet fleet;
    FleetDriver driver{rig.service, fleet, [](bool, const std::string&) {}};
    rig.service.start(true);
    rig.service.take(BusChanged{true});
    driver.observe({Role::decode, Replicas{0}, Replicas{0}, false});
    rig.run(20.0, {}, 0);
    driver.reconcile();
    CHECK(fleet.orders.at(0).targets.at(0).cost.gpus == Gpus{2});
}

TEST_CASE("fleet driver: a scale-down order names the workers to remove") {
    Rig rig;
    FakeFleet fleet;
    FleetDriver driver{rig.service, fleet, [](bool, const std::string&) {}};
    rig.service.start(true);
    rig.service.take(BusChanged{true});
    driver.observe({Role::decode, Replicas{2}, Replicas{2}, false});
    rig.run(600.0, {"9", "10"}, 2000);
    decision::Transaction own;
    own.current = 0;
    REQUIRE_FALSE(driver.admit(own));
    driver.reconcile();
    CHECK(fleet.orders.at(0).remove_workers.decode == std::vector<std::string>{"10"});
}

TEST_CASE("fleet driver: a refusal is logged once and ends with its cause") {
    DriverRig rig;
    rig.fleet.refuses = port::FleetRefusal{true, "not ready"};
    rig.run(60);
    CHECK(rig.fleet.orders.empty());
    CHECK(rig.service.counts().refused.contains("not_ready"));
    CHECK(rig.driver.refusal() == "not ready");
    CHECK(rig.warnings.size() == 1);
    rig.fleet.refuses.reset();
    CHECK(rig.driver.refusal().empty());
    rig.run_until_order();
}

TEST_CASE("fleet driver: the wait after repeated failures doubles up to 20 s") {
    DriverRig rig;
    for (const int expected : {0, 5, 10, 20, 20}) {
        rig.run_until_order();
        rig.fleet.answer(Kind::failed);
        const std::size_t orders = rig.fleet.orders.size();
        int waited = 0;
        for (; !rig.driver.refusal().empty() && waited < 100; ++waited) {
            CHECK(rig.fleet.orders.size() == orders);
            rig.run(1);
        }
        CHECK(waited == expected);
    }
}

TEST_CASE("fleet driver: the acknowledgement is retried each second while the store is down") {
    DriverRig rig;
    rig.run_until_order();
    rig.store_down = true;
    rig.replicas = Replicas{1};
    rig.fleet.answer(Kind::applied);
    rig.run(3);
    CHECK(rig.refused_commits == 4);
    rig.store_down = false;
    rig.run(1);
    CHECK(rig.first_state() == DecisionState::acknowledged);
    CHECK(rig.fleet.orders.size() == 1);
}

TEST_CASE("fleet driver: an order ends with the leadership, and the next term takes over its decision") {
    DriverRig rig;
    rig.run_until_order();
    CHECK(rig.fleet.orders[0].may_write());
    rig.service.lead(false);
    CHECK_FALSE(rig.fleet.orders[0].may_write());
    rig.service.lead(true);
    CHECK_FALSE(rig.fleet.orders[0].may_write());
    SUBCASE("it is applied again") {
        rig.fleet.answer(Kind::failed);
        CHECK(rig.fleet.orders.at(1).may_write());
        rig.fleet.answer(Kind::applied);
        CHECK(rig.first_state() == DecisionState::acknowledged);
    }
    SUBCASE("it fails if it no longer fits the budget") {
        rig.gpus = Gpus{rig.service.planner().config().max_gpu_budget + 1};
        rig.observe();
        rig.fleet.answer(Kind::failed);
        CHECK(rig.fleet.orders.size() == 1);
        CHECK(rig.first_state() == DecisionState::failed);
    }
}

TEST_CASE("fleet driver: an inherited decision never lowers a count") {
    DriverRig rig;
    rig.run_until_order();
    rig.service.lead(false);
    rig.fleet.answer(Kind::failed);
    SUBCASE("the fleet has grown before the takeover") {
        rig.replicas = Replicas{7};
        rig.observe();
        rig.service.lead(true);
        CHECK(rig.fleet.orders.size() == 1);
    }
    SUBCASE("the read before the write shows it") {
        rig.service.lead(true);
        rig.replicas = Replicas{7};
        rig.observe();
        CHECK_FALSE(rig.fleet.orders.at(1).may_write());
        rig.fleet.answer(Kind::failed);
    }
    CHECK(rig.first_state() == DecisionState::failed);
    CHECK(rig.driver.last_outcome().find("would remove replicas") != std::string::npos);
}

TEST_CASE("fleet driver: an inherited decision is checked pool by pool") {
    PlannerConfig config = decode_config();
    config.pools = {{"small"}, {"large"}};
    config.max_gpu_budget = 8;
    const auto outcome_of = [&config](PoolCounts counts) {
        Rig rig{config};
        decision::Transaction earlier;
        earlier.current = 0;
        earlier.put.emplace_back().pools = std::move(counts);
        earlier.put[0].decode = Replicas{3};
        REQUIRE(rig.store.commit(earlier));
        FakeFleet fleet;
        FleetDriver driver{rig.service, fleet, [](bool, const std::string&) {}};
        rig.service.start(true);
        driver.observe({Role::decode, Replicas{2}, Replicas{2}, false, Gpus{1}, {}, "small"});
        CHECK(fleet.orders.empty());
        driver.observe({Role::decode, Replicas{0}, Replicas{0}, false, Gpus{4}, {}, "large"});
        std::string text = driver.last_outcome();
        if (fleet.orders.empty()) return text;
        for (const port::FleetTarget& target : fleet.orders[0].targets)
            text += target.pool + '=' + std::to_string(target.replicas.value().count()) + ' ';
        return text;
    };
    CHECK(outcome_of({{"large", Replicas{1}}, {"small", Replicas{2}}}) == "small=2 large=1 ");
    CHECK(outcome_of({{"small", Replicas{1}}, {"large", Replicas{1}}}).ends_with("would remove replicas"));
    CHECK(
        outcome_of({{"small", Replicas{2}}, {"large", Replicas{2}}}).ends_with("current cost of a replica"));
    CHECK(outcome_of({{"small", Replicas{2}}, {"other", Replicas{1}}}).ends_with("another list of pools"));
    CHECK(outcome_of({}).ends_with("another list of pools"));
}

TEST_CASE("fleet driver: nothing is written or settled after a stop") {
    DriverRig rig;
    rig.run_until_order();
    rig.driver.stop();
    CHECK_FALSE(rig.fleet.orders[0].may_write());
    rig.fleet.answer(Kind::failed);
    CHECK(rig.first_state() == DecisionState::published);
}

TEST_CASE("fleet driver: a count that somebody else sets is adopted with a warning") {
    DriverRig rig;
    rig.run_until_order();
    rig.replicas = Replicas{1};
    rig.fleet.answer(Kind::applied);
    rig.observe();
    CHECK(rig.warnings.empty());
    rig.replicas = Replicas{3};
    rig.observe();
    rig.observe();
    CHECK(rig.service.coordinator().known().decode == Replicas{3});
    REQUIRE(rig.warnings.size() == 1);
    CHECK(rig.warnings[0].find("decode from 1 to 3") != std::string::npos);
}

}  // namespace
}  // namespace dynaplan::runtime::fleet_driver_test
