#include "runtime/news.hpp"

#include <doctest/doctest.h>

#include <algorithm>

#include "explain/explanation.hpp"
#include "plan/engine_limit.hpp"
#include "runtime/fixtures.hpp"

namespace news_test {

using namespace dynaplan;
using namespace dynaplan::runtime;

namespace {

constexpr std::int64_t calm = 280'000;  // KV tokens of a pass
constexpr std::int64_t breach = 400'000;

bool said(const std::vector<NewsLine>& lines, std::string_view part, bool warning) {
    return std::ranges::any_of(lines, [&](const NewsLine& line) {
        return line.warning == warning && line.text.find(part) != std::string::npos;
    });
}

// The engine's passes take `factor` times what their load has taken so far.
void slow_passes(Rig& rig, int passes, double factor) {
    for (int i = 0; i < passes; ++i) {
        FpmArrived arrived{Role::decode, {}};
        arrived.fpm.worker_id = "1";
        arrived.fpm.pass.counter_id = ++rig.counter;
        arrived.fpm.pass.scheduled.num_decode_requests = calm / 1000;
        arrived.fpm.pass.scheduled.sum_decode_kv_tokens = calm;
        arrived.fpm.pass.wall_time = factor * (0.008 + 1e-7 * static_cast<double>(calm));
        rig.clock.at += Seconds{0.01};
        rig.service.take(EventBody{std::move(arrived)});
    }
}

}  // namespace

TEST_CASE("news: engines above the limit are refused, and known ones are still heard") {
    Rig rig;
    News news{rig.service, rig.bus};
    for (std::size_t i = 0; i < plan::max_engines + 2; ++i) rig.pass(std::to_string(i), 1, calm);
    rig.pass("0", 2, calm);
    CHECK(rig.service.planner().engines().known(Role::decode) == plan::max_engines);
    CHECK(rig.bus.refused.at("too_many_engines") == 2);
    CHECK(rig.journal.events.size() == plan::max_engines + 1);
    CHECK(said(news.look(), "at most 16384 engines", true));
}

TEST_CASE("news: each rejected publisher is named once") {
    Rig rig;
    News news{rig.service, rig.bus};
    for (const std::string address : {"tcp://a:1", "tcp://b:1"}) {
        rig.bus.reject_publisher(address);
        CHECK(said(news.look(), address, true));
        rig.bus.reject_publisher(address);
        CHECK(news.look().empty());
    }
    CHECK(rig.bus.errors.at("publisher_rejected") == 4);
}

TEST_CASE("news: gaps and journal drops are logged once") {
    struct FullJournal final : port::Journal {
        void append_event(const Event&) override { ++count; }
        void append_effect(const Effect&) override { ++count; }
        [[nodiscard]] port::JournalState state() const override { return {true, "disk full"}; }
        [[nodiscard]] std::uint64_t dropped() const override { return count; }
        std::uint64_t count = 0;
    } journal;
    Rig rig;
    rig.service.write_to(journal);
    News news{rig.service, rig.bus};
    rig.bus.gaps = 3;
    CHECK(said(news.look(), "dynaplan_fpm_gap_total", true));
    rig.service.start(true);
    CHECK(said(news.look(), "records were dropped (disk full)", true));
    rig.bus.gaps = 4;
    rig.pass("1", 0, calm);
    CHECK(news.look().empty());
}

TEST_CASE("news: a journal that cannot be written is logged once, and so is its recovery") {
    struct FakeJournal final : port::Journal {
        void append_event(const Event&) override {}
        void append_effect(const Effect&) override {}
        [[nodiscard]] port::JournalState state() const override { return current; }
        [[nodiscard]] std::uint64_t dropped() const override { return 0; }
        port::JournalState current;
    } journal;
    Rig rig;
    rig.service.write_to(journal);
    News news{rig.service, rig.bus};
    const auto look = [&](port::JournalState state) {
        journal.current = std::move(state);
        rig.clock.at += Seconds{1.0};
        return news.look();
    };
    CHECK(look({}).empty());
    CHECK(said(look({true, "No space left on device"}), "No space left on device", true));
    CHECK(look({true, "No space left on device; 5 records dropped so far"}).empty());
    CHECK(said(look({}), "journal: writing has resumed", false));
    CHECK(look({}).empty());
}

TEST_CASE("news: a missing capability is logged once with its setting") {
    PlannerConfig config = decode_config();
    config.optimization_target = OptimizationTarget::throughput;
    config.capabilities.decode.max_kv_tokens.reset();
    Rig rig{config};
    News news{rig.service, rig.bus};
    rig.service.start(true);
    rig.service.take(BusChanged{true});
    rig.run(20.0, {"1"}, calm);
    CHECK(said(news.look(), "set capabilities.decode.max_kv_tokens", true));
    const DiagnosticsReport& report = *rig.service.diagnostics();
    for (const std::string& text :
         {explain::conclusion_of(Role::decode, report, {}), explain::explanation_of(Role::decode, report)})
        CHECK(text.find("set capabilities.decode.max_kv_tokens") != std::string::npos);
    rig.run(40.0, {"1"}, calm);
    CHECK(news.look().empty());
}

TEST_CASE("news: each cause of refused messages is logged once") {
    Rig rig;
    News news{rig.service, rig.bus};
    rig.bus.refuse("empty_worker_id");
    CHECK(said(news.look(), "DYN_FPM_WORKER_ID", true));
    rig.bus.refuse("empty_worker_id");
    CHECK(news.look().empty());
    rig.bus.refuse("truncated");
    const auto lines = news.look();
    CHECK(lines.size() == 1);
    CHECK(said(lines, "(truncated)", true));
}

TEST_CASE("news: a bus that is connected and brings nothing is told once") {
    Rig rig;
    News news{rig.service, rig.bus};
    rig.bus.connected = true;
    CHECK(said(news.look(), "bus: connected", false));
    rig.bus.connected = false;  // nothing has failed: its last publisher left
    rig.clock.at += Seconds{60.0};
    CHECK(news.look().empty());
    rig.bus.connected = true;
    CHECK(news.look().empty());
    rig.clock.at += Seconds{9.0};
    CHECK(news.look().empty());
    rig.clock.at += Seconds{1.0};
    CHECK(said(news.look(), "bus.plane", true));
    rig.clock.at += Seconds{60.0};
    CHECK(news.look().empty());
}

TEST_CASE("news: a bus that cannot be reached is told once, and that it is there") {
    Rig rig;
    rig.bus.connected = false;
    News news{rig.service, rig.bus};
    CHECK(news.look().empty());  // nobody has failed yet
    rig.bus.error("connect");
    rig.bus.trouble = "nats://127.0.0.1:4222: connection refused";
    CHECK(said(news.look(), "bus: nats://127.0.0.1:4222: connection refused", true));
    rig.bus.error("connect");
    CHECK(news.look().empty());
    rig.bus.connected = true;
    CHECK(said(news.look(), "bus: connected", false));
    CHECK(news.look().empty());
}

TEST_CASE("news: a start-up time longer than a throughput window is worth one piece of advice") {
    PlannerConfig config = decode_config();
    config.preset = Preset::dynamo;
    config.policy = dynamo_policy();
    config.enable_throughput_scaling = true;
    config.throughput_adjustment_interval = Seconds{60.0};
    Rig rig{config};
    News news{rig.service, rig.bus};
    const auto ready = [&](Replicas n) {
        rig.service.take(EventBody{InventoryRead{Role::decode, n, {}, false}});
    };
    rig.service.start(true);
    ready(Replicas{1});
    rig.run(40.0, {"1"}, breach);  // the model takes one sample at each tick
    REQUIRE(rig.service.coordinator().current() != nullptr);
    rig.service.complete(0, [](const decision::Settlement&) {});
    rig.run(400.0, {"1"}, calm);
    static_cast<void>(news.look());
    ready(*rig.service.coordinator().current()->decode);
    rig.run(500.0, {"1", "2"}, calm);
    const auto lines = news.look();
    CHECK(said(lines, "throughput_adjustment_interval is 60 s", true));
    CHECK(said(lines, "the fleet is sized for the next 60 s", true));
    CHECK(said(lines, "forecast_quantile: 0.9 to add headroom", true));
    rig.run(700.0, {"1", "2"}, calm);
    CHECK(news.look().empty());
}

TEST_CASE("news: models that are off are told, and that they are right again") {
    Rig rig;
    News news{rig.service, rig.bus};
    rig.service.start(true);
    for (int i = 0; i < 20; ++i) rig.run(i + 1.0, {"1"}, 200'000 + 5'000 * i);
    static_cast<void>(news.look());
    slow_passes(rig, 200, 1.0);
    slow_passes(rig, 30, 0.5);
    CHECK(said(news.look(), "decode: measured pass times deviate", true));
    CHECK(news.look().empty());
    for (int i = 0; i < 60; ++i) rig.run(30.0 + i, {"1"}, 200'000 + 5'000 * (i % 20));
    CHECK(said(news.look(), "decode: all engine models match measured pass times again", false));
}

TEST_CASE("news: workers that discovery knows and that do not report are told of once, after a minute") {
    Rig rig;
    News news{rig.service, rig.bus};
    rig.bus.connected = true;
    rig.service.start(true);
    rig.service.take(BusChanged{true});
    for (const char* worker : {"1", "2", "3"})
        rig.service.take(EngineJoined{Role::decode, EngineKey{worker, 0}, Capabilities{}});
    rig.run(10.0, {"1"}, calm);
    CHECK_FALSE(said(news.look(), "no FPMs from", true));
    rig.run(60.0, {"1"}, calm);
    CHECK_FALSE(said(news.look(), "no FPMs from", true));
    rig.run(80.0, {"1"}, calm);
    CHECK(said(news.look(), "decode: no FPMs from 2 of 3 discovered workers", true));
    rig.run(90.0, {"1"}, calm);
    CHECK_FALSE(said(news.look(), "no FPMs from", true));
    rig.run(200.0, {"1", "2", "3"}, calm);
    CHECK(news.look().empty());
    rig.run(400.0, {"1", "2"}, calm);
    CHECK_FALSE(said(news.look(), "no FPMs from", true));  // the look that sees it begins the minute
    rig.run(500.0, {"1", "2"}, calm);
    CHECK(said(news.look(), "decode: no FPMs from 1 of 3", true));
}

}  // namespace news_test
