// The running planner beside a store that fails, is slow, or belongs to another planner: it goes on by
// itself, and never in circles.
#include <doctest/doctest.h>

#include "runtime/fixtures.hpp"

namespace service_store_test {

using namespace dynaplan;
using namespace dynaplan::runtime;

namespace {

class MoodyStore final : public decision::DecisionStore {
public:
    enum class Mood : std::uint8_t { works, refuses, says_nothing };
    std::optional<decision::ReadAnswer> read() override {
        if (mood == Mood::says_nothing) return std::nullopt;
        return mood == Mood::works ? store.read() : decision::ReadAnswer{};
    }
    std::optional<decision::CommitAnswer> commit(const decision::Transaction& t) override {
        if (mood == Mood::says_nothing) return std::nullopt;
        return mood == Mood::works ? store.commit(t)
                                   : decision::CommitAnswer{decision::CommitResult::failed, 0, {}};
    }
    decision::MemoryStore store;
    Mood mood = Mood::works;
};

struct MoodyRig {
    HandClock clock;
    port::BusCounts bus;
    MoodyStore store;
    Service service{plan::Planner{decode_config()}, {}, {clock, store, bus}};

    // No engine is ready: one is asked for.
    void publish() {
        service.start(true);
        service.take(BusChanged{true});
        service.take(InventoryRead{Role::decode, Replicas{0}, Replicas{0}, false});
        clock.at += Seconds{20.0};
        service.wake();
        REQUIRE(service.coordinator().open() != nullptr);
    }
    // As the loop does it; how often it was woken.
    int run(Seconds length) {
        int wakes = 0;
        const TimePoint end = clock.at + length;
        for (; service.next_wake() <= end && wakes < 10'000; ++wakes) {
            clock.at = std::max(clock.at, *service.next_wake());
            service.wake();
        }
        clock.at = end;
        return wakes;
    }
};

}  // namespace

TEST_CASE("service: a stand-by sleeps while the leader's decision is open") {
    MoodyRig leader;
    leader.publish();
    MoodyRig second;
    second.clock.at = leader.clock.at;
    second.service.start(false);
    second.service.store_seen(leader.store.store.state());
    REQUIRE(second.service.coordinator().open() != nullptr);
    CHECK(second.run(Seconds{60.0}) < 100);
    CHECK(second.service.counts().stalls == 0);
}

TEST_CASE("service: it sleeps while the store owes an answer") {
    MoodyRig rig;
    rig.store.mood = MoodyStore::Mood::says_nothing;
    rig.service.start(true);
    CHECK(rig.run(Seconds{20.0}) < 50);
    CHECK(rig.service.counts().stalls == 0);
    rig.service.store_read(*rig.store.store.read());
    CHECK(rig.service.coordinator().restored());
}

TEST_CASE("service: a time-out that could not be written is written when the store is back") {
    MoodyRig rig;
    rig.publish();
    REQUIRE(rig.service.reconfigure({{"pause_decode", true}}).has_value());  // nothing else is decided
    rig.store.mood = MoodyStore::Mood::refuses;
    CHECK(rig.run(Seconds{1900.0}) < 6000);
    CHECK(rig.service.coordinator().open() == nullptr);
    CHECK(rig.store.store.state().records.back().state == DecisionState::published);
    rig.store.mood = MoodyStore::Mood::works;
    rig.run(Seconds{2.0});
    CHECK(rig.store.store.state().records.back().state == DecisionState::timed_out);
    CHECK_FALSE(rig.service.coordinator().owes_the_store());
}

TEST_CASE("service: a decision that had timed out before it took over is no stall") {
    MoodyRig leader;
    leader.publish();
    HandClock clock;
    clock.at = leader.clock.at + Seconds{7200.0};
    port::BusCounts bus;
    Service second{plan::Planner{decode_config()}, {}, {clock, leader.store, bus}};
    second.start(false);
    second.store_seen(leader.store.store.state());
    second.lead(true);
    CHECK(second.coordinator().open() == nullptr);
    CHECK(second.next_wake() >= clock.at);
    clock.at += Seconds{0.1};
    second.wake();
    CHECK(second.counts().stalls == 0);
}

TEST_CASE("service: a proposal from before the first read of the store is not published") {
    MoodyRig rig;
    rig.store.mood = MoodyStore::Mood::says_nothing;
    rig.service.start(true);
    rig.service.take(BusChanged{true});
    rig.service.take(InventoryRead{Role::decode, Replicas{0}, Replicas{0}, false});
    rig.run(Seconds{20.0});
    REQUIRE(rig.service.counts().proposals > 0);
    rig.store.mood = MoodyStore::Mood::works;
    rig.service.store_read(*rig.store.store.read());
    CHECK(rig.service.coordinator().open() == nullptr);
    rig.run(Seconds{5.0});
    CHECK(rig.service.coordinator().open() != nullptr);
}

TEST_CASE("service: after another planner's turn, the fleet is taken as it is") {
    for (const OptimizationTarget target : {OptimizationTarget::sla, OptimizationTarget::load}) {
        for (const bool keys_expired : {false, true}) {
            for (const std::vector<std::string>& workers :
                 {std::vector<std::string>{"1"}, {"1", "2", "3", "4", "5"}}) {
                CAPTURE(keys_expired);
                CAPTURE(workers.size());
                PlannerConfig config = decode_config();
                config.optimization_target = target;
                config.decode_scale_up_kv_rate = 100.0;
                config.decode_scale_down_kv_rate = 0.0;
                config.load_scaling_down_sensitivity = 0;
                Rig rig{config};
                rig.service.start(true);
                rig.service.take(BusChanged{true});
                rig.service.take(DecisionRestored{0, std::nullopt, Replicas{3}, DecisionState::acknowledged});
                rig.run(30.0, {"1", "2", "3"}, 2000);
                rig.service.lead(false);
                rig.run(60.0, workers, 2000);
                // Dynamo's planner counts from 0 again, and writes no record.
                decision::Transaction foreign;
                foreign.acknowledged = 0;
                if (!keys_expired) foreign.current = 0;
                foreign.decode = Replicas{std::ssize(workers)};
                REQUIRE(rig.store.commit(foreign)->result == decision::CommitResult::ok);
                rig.service.lead(true);
                rig.run(90.0, workers, 2000);
                const RoleWhy& why = *rig.service.diagnostics()->why.role.decode;
                CHECK(why.expected.value_or(why.ready) == foreign.decode);
                CHECK(rig.service.holds().empty());
            }
        }
    }
}

}  // namespace service_store_test
