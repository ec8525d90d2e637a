#include "plan/fleet/dialect.hpp"

#include <algorithm>
#include <cmath>
#include <random>
#include <vector>

#include <doctest/doctest.h>

namespace dialect_test {

using namespace dynaplan;
using namespace dynaplan::plan;

namespace {

// The ranks of one worker.
struct Worker {
    explicit Worker(EngineKind kind) : dialect{kind, Seconds{10.0}} {}
    ReportFacts report(double seconds, const ScheduledRequests& scheduled, const QueuedRequests& queued = {},
                       std::uint32_t rank = 0) {
        now += seconds > 0.0 ? seconds : 1.0;
        EngineObservation e;
        e.engine = EngineIndex{rank};
        e.pass = {++counters.at(rank), seconds, scheduled, queued};
        return dialect.read(e, at_seconds(now));
    }
    double prompt(std::int64_t tokens, std::int64_t context) {
        return report(0.1, {1, tokens, 0.0, context}).started;
    }
    [[nodiscard]] Backlog queue(std::uint32_t rank = 0) const {
        return dialect.queue_of(*dialect.find(EngineIndex{rank}));
    }

    Dialect dialect;
    std::array<std::int64_t, 4> counters{};
    double now = 0.0;
};

}  // namespace

TEST_CASE("dialect: the chunks of a prompt are one request") {
    Worker w{EngineKind::prefill};
    double started = 0.0;
    const auto prompts = [&](std::initializer_list<std::pair<int, int>> chunks) {
        for (int i = 0; i < 100; ++i) {
            for (const auto& [tokens, context] : chunks) started += w.prompt(tokens, context);
        }
    };
    SUBCASE("in full passes") { prompts({{8192, 0}, {8192, 8192}, {3616, 16384}}); }
    SUBCASE("without reported context") { prompts({{8192, 0}, {8192, 0}, {3616, 0}}); }
    SUBCASE("cut at block boundaries") { prompts({{7392, 0}, {2112, 7392}, {210, 9504}}); }
    SUBCASE("and equal prompts of a round length are not chunks") { prompts({{8192, 0}}); }
    CHECK(started >= 100.0);
    CHECK(started <= 101.0);
}

TEST_CASE("dialect: a prefix cache hit is a new request") {
    Worker w{EngineKind::prefill};
    w.prompt(8192, 0);
    double started = 0.0;
    for (int i = 0; i < 200; ++i) started += w.prompt(100 + i, i % 3 == 0 ? 4000 : 256);
    CHECK(started >= 190.0);
}

TEST_CASE("dialect: a heartbeat keeps the queue, unless reports were lost before it") {
    Worker w{EngineKind::prefill};
    w.report(1.8, {1, 8000}, {25, 200'000});
    CHECK(w.report(0.0, {}).queue_growth.tokens == 0.0);
    CHECK(w.queue().tokens == 200'000);
    w.counters[0] += 25;
    w.report(0.0, {});
    CHECK(w.queue().empty());
}

TEST_CASE("dialect: ranks share the queue of their worker") {
    Worker w{EngineKind::prefill};
    for (std::uint32_t rank = 0; rank < 4; ++rank)
        w.report(0.1, {4, 8000}, rank == 0 ? QueuedRequests{200, 400'000} : QueuedRequests{}, rank);
    CHECK(w.queue(0).tokens == 100'000);
    CHECK(w.queue(3).tokens == 100'000);
    w.dialect.forget(EngineIndex{0});
    CHECK(w.queue(3).empty());
}

TEST_CASE("dialect: a timed pass with nothing scheduled is no work") {
    Worker w{EngineKind::prefill};
    const PassFacts facts = w.report(0.17, {});
    CHECK(facts.shape.empty());
    CHECK(facts.weight == 0.0);
}

TEST_CASE("dialect: what a decode worker queues as prefill waits for a decode slot") {
    Worker w{EngineKind::decode};
    w.report(0.026, {0, 0, 0.0, 0, 65, 195'000}, {200, 600'000});
    CHECK(w.queue().requests == 200);
    CHECK(w.queue().tokens == 0);
}

TEST_CASE("dialect: missing passes are like the last one, as far as they fit into the elapsed time") {
    Worker w{EngineKind::prefill};
    w.report(0.1, {1, 1000});
    w.counters[0] += 1'000'000;
    w.now += 0.9;
    const ReportFacts facts = w.report(0.1, {1, 1200});
    const PassFacts missing = facts.missing_like_last.value_or(PassFacts{});
    CHECK(facts.weight == 1.0);
    CHECK(missing.weight == doctest::Approx(9.0));
    CHECK(missing.shape.tokens == 1000.0);
    w.counters[0] += 2;
    w.now += 0.9;
    CHECK(w.report(0.1, {1, 1000}).missing_like_last.value_or(PassFacts{}).weight == doctest::Approx(2.0));
}

TEST_CASE("dialect: a report that comes late leaves no gap behind it") {
    Worker w{EngineKind::prefill};
    for (int i = 0; i < 20; ++i) w.report(0.1, {1, 1000});
    w.counters[0] -= 15;
    w.now += 2.0;
    w.report(0.1, {1, 1000});
    w.counters[0] += 14;
    CHECK(!w.report(0.1, {1, 1000}).missing_like_last);
}

TEST_CASE("dialect: a prompt after a gap is one request, and the passes before a heartbeat count") {
    Worker w{EngineKind::aggregated};
    w.report(0.02, {0, 0, 0.0, 0, 3, 3000});
    w.counters[0] += 20;
    w.now += 0.4;
    const ReportFacts prompt = w.report(0.1, {1, 1000, 0.0, 0, 3, 3063});
    CHECK(prompt.weight * prompt.started == 1.0);
    CHECK(prompt.missing_like_last.value_or(PassFacts{}).weight == 20.0);
    w.report(0.02, {0, 0, 0.0, 0, 4, 4067});
    w.counters[0] += 10;
    CHECK(w.report(0.0, {}).missing_like_last.value_or(PassFacts{}).weight == 10.0);
}

TEST_CASE("dialect: the accept length shows across gaps") {
    Worker w{EngineKind::decode};
    for (std::int64_t i = 0; i < 300; ++i) {
        w.counters[0] += 24;
        w.now += 0.48;
        w.report(0.02, {0, 0, 0.0, 0, 10, 10 * (100 + i * 3 * 25)});
    }
    CHECK(w.dialect.accept_length().value_or(0.0) == doctest::Approx(3.0));
}

TEST_CASE("dialect: an admission is counted when a completion hides it") {
    Worker w{EngineKind::decode};
    w.report(0.01, {0, 0, 0.0, 0, 10, 20'000});
    CHECK(w.report(0.01, {0, 0, 0.0, 0, 10, 20'010}).started == 0.0);
    CHECK(w.report(0.01, {0, 0, 0.0, 0, 10, 19'700}).started == 1.0);
    CHECK(w.report(0.01, {0, 0, 0.0, 0, 12, 23'700}).started == 2.0);
}

TEST_CASE("dialect: tokens accepted by speculative decoding are no admissions") {
    Worker w{EngineKind::decode};
    double started = 0.0;
    for (int i = 0; i < 1000; ++i) started += w.report(0.01, {0, 0, 0.0, 0, 10, 20'000 + 30 * i}).started;
    CHECK(started < 30.0);
}

TEST_CASE("dialect: a pause in the reports of a busy engine counts once") {
    Worker w{EngineKind::decode};
    int n = 0;
    // A pass of 50 ms whose report comes `after` the previous one. Requests replace each other in each pass.
    const auto pass = [&](double after) {
        w.now += after - 0.05;
        return w.report(0.05, {0, 0, 0.0, 0, 100, 150'000 + 1000 * (++n % 2)}).weight;
    };
    pass(0.05);
    SUBCASE("if they are read late") {
        for (int stall = 0; stall < 3; ++stall) {
            CHECK(pass(3.0) == doctest::Approx(1.0));
            for (int late = 1; late < 60; ++late) CHECK(pass(0.0) == doctest::Approx(1.0));
            CHECK(pass(0.05) == doctest::Approx(1.0));
        }
    }
    SUBCASE("if a relay has dropped and renumbered them") {
        CHECK(pass(0.5) + pass(0.5) == doctest::Approx(20.0));
        for (int i = 0; i < 20; ++i) CHECK(pass(0.5) == doctest::Approx(10.0));
    }
    SUBCASE("if some are late and the others lost") {
        double passes = pass(3.0);
        for (int late = 0; late < 20; ++late) passes += pass(0.0);
        CHECK(passes + pass(0.05) == doctest::Approx(61.0));
    }
}

TEST_CASE("dialect: only passes that leave work behind lower the largest pass") {
    Worker w{EngineKind::prefill};
    w.prompt(8192, 0);
    w.dialect.expire();
    double expected = 2048.0;
    SUBCASE("small requests") {
        for (std::int64_t i = 0; i < 1000; ++i) w.report(0.1, {1, 200}, {i % 2, 200 * (i % 2)});
        expected = 8192.0;
    }
    SUBCASE("smaller chunks") {
        for (std::int64_t i = 0; i < 30; ++i) w.prompt(2048, 2048 * (i % 3));
    }
    SUBCASE("a queue") {
        for (int i = 0; i < 30; ++i) w.report(0.1, {2, 2048}, {5, 5000});
    }
    w.dialect.expire();
    CHECK(w.dialect.largest_pass() == expected);
}

TEST_CASE("dialect: the accept length follows the requests, not the time") {
    Worker w{EngineKind::decode};
    const auto decode = [&](std::int64_t passes, std::int64_t batch, std::int64_t accepted) {
        for (std::int64_t i = 0; i < passes; ++i)
            w.report(0.01, {0, 0, 0.0, 0, batch, batch * (100 + accepted * i)});
    };
    decode(3000, 50, 3);
    for (int check = 0; check < 1000; ++check) {
        decode(5, 1, 1);
        w.dialect.expire();
    }
    CHECK(w.dialect.accept_length() > 2.8);
    decode(6000, 50, 1);
    CHECK_FALSE(w.dialect.accept_length());
}

namespace {

// The admissions that the dialect counts, over the true ones. Groups of requests arrive at random, and each
// request goes to the engine with the fewest.
double counted_share(double requests_per_pass, int group, std::uint32_t engines) {
    struct Request {
        std::int64_t tokens;
        std::int64_t passes;
    };
    std::mt19937 random{1};
    const auto between = [&](std::int64_t low, std::int64_t high) {
        return low + static_cast<std::int64_t>(random()) % (high - low);
    };
    Worker w{EngineKind::decode};
    std::vector<std::vector<Request>> batches(engines);
    double next = 0.0;
    double admitted = 0.0;
    double counted = 0.0;
    for (std::uint32_t pass = 0; pass < 6000 * engines; ++pass) {
        while (next < pass) {
            for (int i = 0; i < group; ++i)
                std::ranges::min_element(batches, {}, &std::vector<Request>::size)
                    ->push_back({between(50, 150), between(20, 60)});
            admitted += group;
            next -= std::log(static_cast<double>(between(1, 10'000)) / 1e4) * group / requests_per_pass;
        }
        std::vector<Request>& batch = batches[pass % engines];
        std::int64_t kv = 0;
        for (Request& request : batch) kv += request.tokens++;
        w.now -= 0.05 - 0.05 / engines;  // the engines run side by side
        counted += w.report(0.05, {0, 0, 0.0, 0, std::ssize(batch), kv}, {}, pass % engines).started;
        for (Request& request : batch) --request.passes;
        std::erase_if(batch, [](const Request& request) { return request.passes == 0; });
    }
    return counted / admitted;
}

}  // namespace

TEST_CASE("dialect: admissions are counted although they share a pass with completions") {
    for (const double rate : {0.05, 0.5, 1.5, 4.0}) {
        for (const auto& fleet : {std::pair{1, 1U}, {1, 4U}, {4, 1U}, {4, 4U}}) {
            const int group = fleet.first;
            const std::uint32_t engines = fleet.second;
            const double share = counted_share(rate, group, engines);
            INFO(rate << " per pass in groups of " << group << " on " << engines << " engines: " << share);
            CHECK(share > (group == 1 ? 0.75 : 0.65));
            CHECK(share < 1.1);
        }
    }
}

TEST_CASE("dialect: micro-batches of different sizes hide no admissions") {
    Worker w{EngineKind::decode};
    double started = 0.0;
    for (int i = 0; i < 1000; ++i)
        started = w.report(0.01, {0, 0, 0.0, 0, 70 - 10 * (i % 2), 100'000}).started;
    CHECK(started == 0.0);
}

TEST_CASE("dialect: totals that rounding has left below zero count as zero") {
    constexpr double residue = -1e-30;
    Dialect dialect{EngineKind::aggregated, Seconds{10.0}};
    const PassTotals totals{.passes = 100.0,
                            .seconds = 2.0,
                            .requests = residue,
                            .prompt_tokens = residue,
                            .cached_tokens = residue,
                            .decodes = 400.0,
                            .kv_tokens = 400'000.0,
                            .running = residue};
    const PassFacts facts = dialect.read({}, totals, 0.0, at_seconds(5.0));
    CHECK(facts.shape.batch == 4.0);
    CHECK(facts.started == 0.0);
    CHECK(facts.shape.tokens == 0.0);
    CHECK(facts.cached == 0.0);
    CHECK(facts.running == 0.0);
}

}  // namespace dialect_test
