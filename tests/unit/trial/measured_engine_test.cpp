#include "trial/measured_engine.hpp"

#include <doctest/doctest.h>

namespace measured_engine_test {

using namespace dynaplan;
using namespace dynaplan::trial;

namespace {

// TTFT 10 ms and 20 ms for each 1,000 tokens; ITL 5 ms, 20 ms for a full cache and 0.5 ms for each 1,000
// tokens of context.
profile::PrefillSweep prefill_sweep() {
    profile::PrefillSweep s;
    for (const double isl : {100.0, 1000.0, 4000.0, 8000.0})
        s.points.push_back({isl, Millis{10.0 + isl / 50.0}, 1.0});
    return s;
}

profile::DecodeSweep decode_sweep() {
    profile::DecodeSweep s;
    s.max_kv_tokens = 100'000.0;
    for (const double context : {350.0, 1000.0, 2500.0, 6000.0}) {
        for (const double usage : {0.02, 0.25, 0.5, 0.9})
            s.points.push_back({usage, context, Millis{5.0 + 20.0 * usage + 0.0005 * context}, 1.0});
    }
    return s;
}

double ms(Seconds s) { return 1000.0 * s.count(); }

}  // namespace

TEST_CASE("measured engine: passes take what the sweep says of prompts and answers") {
    const auto time = pass_time_of(prefill_sweep(), decode_sweep());
    REQUIRE(time.has_value());
    CHECK(sim::problems(*time).empty());
    CHECK(ms(time->of({.prefill_tokens = 4000})) == doctest::Approx(90.0).epsilon(0.001));
    CHECK(ms(time->of({.prefill_tokens = 2500})) == doctest::Approx(60.0).epsilon(0.001));
    // 16 requests of 2,500 tokens use 0.4 of the cache.
    CHECK(ms(time->of({.decode_requests = 16, .decode_kv_tokens = 40'000})) ==
          doctest::Approx(5.0 + 8.0 + 1.25).epsilon(0.05));
    // Both kinds of work pay once for what every pass costs.
    const double both = ms(time->of({4000, 16, 40'000}));
    CHECK(both < 90.0 + 14.25);
    CHECK(both > 90.0 + 14.25 - 7.0);
}

TEST_CASE("measured engine: a sweep of one kind leaves the other as it was") {
    const auto time = pass_time_of(prefill_sweep(), {});
    REQUIRE(time.has_value());
    CHECK(time->decode.empty());
    CHECK_FALSE(time->prefill.empty());
    const auto none = pass_time_of({}, {});
    REQUIRE(none.has_value());
    CHECK(none->of({.prefill_tokens = 1000}) == sim::PassTime{}.of({.prefill_tokens = 1000}));
}

TEST_CASE("typical pass time: each further request costs less than the one before") {
    const sim::PassTime time = typical_pass_time(Millis{10.0});
    const auto ms_at = [&](std::int64_t requests) { return Millis{time.of({0, requests, 0})}.count(); };
    CHECK(sim::problems(time).empty());
    CHECK(ms_at(1) == doctest::Approx(10.0));
    for (std::int64_t n = 4; n <= 256; n *= 2) {
        CHECK(ms_at(2 * n) > ms_at(n));
        CHECK(ms_at(2 * n) - ms_at(n) < 2.0 * (ms_at(n) - ms_at(n / 2)));
    }
    CHECK(time.of({0, 8, 80'000}) > time.of({0, 8, 8'000}));
}

}  // namespace measured_engine_test
