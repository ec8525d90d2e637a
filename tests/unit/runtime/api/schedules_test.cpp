#include "runtime/api/schedules.hpp"

#include <doctest/doctest.h>

#include "runtime/fixtures.hpp"

namespace dynaplan::runtime::schedules_test {
namespace {

// An idle fleet of one replica that takes 60 s to start. It is 1970-01-12T13:46:40Z.
struct ScheduledRig : Rig {
    static PlannerConfig settings() {
        PlannerConfig config = decode_config();
        config.startup_time = Seconds{60.0};
        return config;
    }
    explicit ScheduledRig(const PlannerConfig& config = settings()) : Rig{config} {
        service.start(true);
        service.take(InventoryRead{Role::decode, Replicas{1}, Replicas{1}});
    }
    void wait(int seconds) {
        for (int i = 0; i < seconds; ++i) {
            clock.at += Seconds{1.0};
            schedules.refresh();
            service.wake();
        }
    }
    [[nodiscard]] std::optional<Replicas> ordered() const {
        const auto* decision = service.coordinator().current();
        return decision != nullptr ? decision->decode : std::nullopt;
    }
    [[nodiscard]] std::int64_t events() const {
        return std::ranges::count_if(
            journal.events, [](const Event& e) { return std::holds_alternative<ScheduleSet>(e.body); });
    }

    Control control{service, {}};
    Schedules schedules{service, control, {}};
};

schedule::Entry daily_at(const std::string& minute_and_hour) {
    return {
        .name = "daily", .cron = minute_and_hour + " * * *", .duration = Seconds{600.0}, .min_endpoint = 3};
}

TEST_CASE("schedules: a range beyond the lookahead is journaled once, and ordered in time") {
    ScheduledRig rig;
    rig.schedules.configure({daily_at("0 17")}, true);
    CHECK(rig.events() == 0);
    rig.wait(11'600 - 75);
    CHECK_FALSE(rig.ordered());
    rig.wait(10);
    CHECK(rig.ordered() == Replicas{3});
    CHECK(rig.events() == 1);
}

TEST_CASE("schedules: ranges follow a step of the wall clock") {
    ScheduledRig rig;
    SUBCASE("forward, into a range that was not known yet") {
        rig.schedules.configure({daily_at("45 23")}, true);
        rig.clock.stepped = Seconds{36'000.0};
        rig.wait(5);
        CHECK(rig.ordered() == Replicas{3});
    }
    SUBCASE("back, which delays a one-off event") {
        REQUIRE(
            rig.schedules.put("a", R"({"begin": "1970-01-12T13:50Z", "duration_s": 60, "min_endpoint": 4})")
                .status == 200);
        rig.clock.stepped = Seconds{-300.0};
        rig.wait(420);
        CHECK_FALSE(rig.ordered());
        rig.wait(15);
        CHECK(rig.ordered() == Replicas{4});
    }
}

TEST_CASE("schedules: a clock that is ahead ends a pause and an event only if it stays so") {
    ScheduledRig rig;
    rig.schedules.set_pause(wire::Pause{.until = at_seconds(1'007'200.0)});
    REQUIRE(rig.schedules.put("sale", R"({"duration_s": 7200, "min_endpoint": 2})").status == 200);
    for (int i = 0; i < 3; ++i) {
        rig.clock.stepped = Seconds{86'400.0};
        rig.wait(300);
        CHECK(rig.schedules.pause());
        rig.clock.stepped = Seconds{0.0};
        rig.wait(2);
        CHECK(rig.schedules.pause());
        CHECK(rig.schedules.list().body.find("sale") != std::string::npos);
    }
    rig.clock.stepped = Seconds{86'400.0};
    rig.wait(602);
    CHECK_FALSE(rig.schedules.pause());
}

TEST_CASE("schedules: one-off events are replaced by name, bounded, and kept by a reload") {
    ScheduledRig rig;
    const std::string body = R"({"duration_s": 60, "min_endpoint": 2})";
    for (std::size_t i = 0; i < schedule::max_entries; ++i)
        REQUIRE(rig.schedules.put(std::to_string(i), body).status == 200);
    CHECK(rig.schedules.put("more", body).status == 422);
    CHECK(rig.schedules.put("7", body).body.find("a restart loses") != std::string::npos);
    rig.schedules.configure({daily_at("0 0")}, true);
    CHECK(rig.schedules.remove("7").body.find(R"("warnings":[])") != std::string::npos);
    CHECK(rig.schedules.remove("7").status == 404);
    CHECK(rig.schedules.remove("daily").status == 409);
    CHECK(rig.service.planner().schedule().ranges.size() == schedule::max_entries - 1);
}

TEST_CASE("schedules: the list keeps a range until it ends, and omits an unknown end") {
    ScheduledRig rig;
    const auto lists = [&](const char* part) {
        return rig.schedules.list().body.find(part) != std::string::npos;
    };
    rig.schedules.configure({daily_at("* *")}, true);
    CHECK(lists(R"("state":"active","begin":"1970-01-12T13:37:00Z")"));
    CHECK_FALSE(lists(R"("end")"));
    rig.clock.stepped = Seconds{600.0};
    CHECK(lists("13:37:00Z"));  // a new search would begin later
    rig.schedules.configure({daily_at("0 14")}, true);
    CHECK(lists(R"("state":"upcoming","begin":"1970-01-12T14:00:00Z","end":"1970-01-12T14:10:00Z")"));
    rig.clock.stepped = Seconds{900.0};
    CHECK(lists(R"("state":"active")"));
    rig.clock.stepped = Seconds{1500.0};
    CHECK(lists("1970-01-13T14:00:00Z"));
    rig.clock.stepped = Seconds{0.0};
    CHECK(lists("1970-01-12T14:00:00Z"));
}

TEST_CASE("schedules: the leader writes until the store has its events, and only a standby adopts them") {
    ScheduledRig leader;
    std::vector<std::string> writes;
    leader.schedules.share = [&](const std::string& text) { writes.push_back(text); };
    leader.wait(2);
    CHECK(writes.empty());
    REQUIRE(leader.schedules.put("sale", R"({"duration_s": 600, "min_endpoint": 2})").status == 200);
    leader.wait(1);
    REQUIRE(writes.size() == 2);
    leader.schedules.learn(writes[0]);
    leader.wait(2);
    CHECK(writes.size() == 2);

    ScheduledRig standby;
    standby.service.lead(false);
    standby.schedules.share = [](const std::string&) { FAIL("a standby writes"); };
    standby.schedules.configure({daily_at("0 14")}, false);
    const auto& ranges = standby.service.planner().schedule().ranges;
    standby.schedules.learn(writes[0]);
    CHECK(standby.schedules.list().body.find(R"("warnings":[])") != std::string::npos);
    for (const char* unusable : {"", "{", R"({"t":0,"event":"tick"})"}) standby.schedules.learn(unusable);
    standby.wait(2);
    CHECK(ranges.size() == 2);

    REQUIRE(leader.schedules.remove("sale").status == 200);
    standby.schedules.learn(writes.back());
    REQUIRE(ranges.size() == 1);
    CHECK(ranges[0].name == "daily");
    leader.schedules.learn(writes.back());
    leader.schedules.learn(writes[0]);  // a write that came late
    CHECK(leader.service.planner().schedule().ranges.empty());
}

TEST_CASE("schedules: pauses and orders that were stored as ranges are kept, and written as members") {
    ScheduledRig rig;
    SUBCASE("from the store") {
        rig.service.lead(false);
        rig.schedules.learn(R"({"t":0,"event":"schedule","ranges":[)"
                            R"({"name":"dynaplan/pause:decode=2,until=1970-01-12T13:47:00Z","begin":0,)"
                            R"("end":1000020,"one_off":true},)"
                            R"({"name":"dynaplan/pause:true","begin":1,"end":32503680000,"one_off":true},)"
                            R"({"name":"dynaplan/orders:{}","begin":32503680000,"end":32503680001,)"
                            R"("one_off":true}]})");
    }
    SUBCASE("from a checkpoint") {
        const TimePoint year_3000 = at_seconds(32'503'680'000.0);
        rig.service.take(ScheduleSet{
            {{.name = "dynaplan/pause:decode=2,until=1970-01-12T13:47:00Z",
              .end = at_seconds(1'000'020.0),
              .one_off = true},
             {.name = "dynaplan/pause:true", .begin = at_seconds(1.0), .end = year_3000, .one_off = true},
             {.name = "dynaplan/orders:{}",
              .begin = year_3000,
              .end = year_3000 + Seconds{1.0},
              .one_off = true}}});
    }
    CHECK(rig.schedules.pause().value().pinned.decode == Replicas{2});
    CHECK(rig.schedules.order_record() == "{}");
    CHECK(rig.schedules.list().body.find("dynaplan/") == std::string::npos);

    rig.schedules.configure({}, true);
    plan::Planner planner{ScheduledRig::settings()};
    static_cast<void>(planner.step(Event{TimePoint{}, rig.service.planner().schedule()}));
    const ScheduleSet set = plan::Planner::load(planner.save()).value().schedule();
    CHECK(set.ranges.empty());
    CHECK(set.pause == "decode=2,until=1970-01-12T13:47:00Z");
    CHECK(set.next_pause == "true");
    CHECK(set.orders == "{}");
    rig.wait(21);
    CHECK_FALSE(rig.schedules.pause().value().pins());
}

TEST_CASE("schedules: a next pause only extends the present one, and a standby adopts both") {
    ScheduledRig leader;
    std::string stored;
    leader.schedules.share = [&](const std::string& text) { stored = text; };
    leader.schedules.set_pause(wire::Pause{.until = at_seconds(1'000'020.0)});
    for (const double until : {1'000'010.0, 1'000'040.0, 1'000'030.0})
        leader.schedules.set_next_pause(at_seconds(until));
    CHECK(stored == R"({"t":0,"event":"schedule","clock_offset_s":0,"pause":"1970-01-12T13:47:00Z",)"
                    R"("next_pause":"1970-01-12T13:47:20Z","ranges":[]})");

    ScheduledRig standby;
    standby.service.lead(false);
    standby.schedules.learn(stored);
    CHECK(standby.schedules.is_stored());
    standby.wait(30);
    CHECK(standby.schedules.pause().value().until == at_seconds(1'000'040.0));
    standby.wait(11);
    CHECK_FALSE(standby.schedules.pause());
    leader.schedules.set_pause(std::nullopt);
    CHECK(leader.service.planner().schedule().empty());
}

TEST_CASE("schedules: an event that cannot apply is refused") {
    ScheduledRig rig;
    for (const char* body : {"", "[]", R"({"duration_s": 60, "min_endpoint": 9})",
                             R"({"end": "1970-01-01T00:00", "min_endpoint": 2})",
                             R"({"begin": "1970-01-01T00:00", "duration_s": 60, "min_endpoint": 2})",
                             R"({"cron": "* * * * *", "duration_s": 60, "min_endpoint": 2})"})
        CHECK_MESSAGE(rig.schedules.put("a", body).status == 422, std::string{body});
    CHECK(rig.events() == 0);
    ScheduledRig classic{config_of(Preset::dynamo)};
    CHECK(classic.schedules.put("a", R"({"duration_s": 60, "min_endpoint": 2})").status == 422);
}

}  // namespace
}  // namespace dynaplan::runtime::schedules_test
