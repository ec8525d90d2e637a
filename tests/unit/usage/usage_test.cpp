#include "usage/usage.hpp"

#include <algorithm>
#include <cmath>
#include <random>
#include <vector>

#include <doctest/doctest.h>
#include <nlohmann/json.hpp>

#include "usage/ledger_record.hpp"
#include "usage/summary_json.hpp"

namespace dynaplan::usage {
namespace {

constexpr double noon = 500'000 * hour_s;

// Replicas of 2 GPUs.
Rates fleet_of(double replicas, double need, double price = 3.0) {
    Rates rates{2.0 * replicas, price * replicas, 10.0, 0.9, 1000.0};
    rates.role.decode = {replicas, need, 2.0, price};
    return rates;
}

Hours hours_of(const std::vector<Sample>& samples) {
    Hours hours;
    for (const Sample& sample : samples) record(hours, sample);
    return hours;
}

TEST_CASE("usage: a sample is split at the hour, and no time is counted twice") {
    const Rates rates = fleet_of(4, 3);
    const Hours hours = hours_of(
        {{noon - 10, noon + 20, rates}, {noon + 5, noon + 30, rates}, {noon - 600, noon - 5, rates}});
    CHECK(hours.begin()->second.totals.seconds == 10);
    CHECK(hours.rbegin()->second.totals.seconds == 30);
    const Totals totals = summarize(hours).totals;
    CHECK(totals.gpu_s == 8 * 40);
    CHECK(totals.need_gpu_s == 6 * 40);
    CHECK(totals.requests_in_time == doctest::Approx(360));
}

TEST_CASE("usage: a short restart gets the GPUs and no requests, and a long one is a gap") {
    const auto after = [](double gap) {
        return summarize(hours_of({{noon - 20, noon - 10, fleet_of(1, 1)},
                                   {noon - 10 + gap, noon + gap, fleet_of(2, 1), true}}))
            .totals;
    };
    CHECK(after(100).gpu_s == 2 * 10 + 4 * 110);
    CHECK(after(100).requests == 200);
    CHECK(after(longest_restart_s + 1).seconds == 20);
    CHECK(summarize(hours_of({{noon + 100, noon + 110, fleet_of(2, 1), true}})).totals.seconds == 10);
}

TEST_CASE("usage: the fixed fleet carries the peak, at the prices of each time") {
    const Summary summary =
        summarize(hours_of({{noon, noon + 2 * hour_s, fleet_of(2, 1.5, 3)},
                            {noon + 2 * hour_s, noon + 3 * hour_s, fleet_of(6, 4.2, 1)}}));
    CHECK(summary.fixed_replicas.decode == 5);
    CHECK(summary.cost.value_or(Comparison{}).used == doctest::Approx(2 * 2 * 3 + 6));
    CHECK(summary.cost.value_or(Comparison{}).fixed == doctest::Approx(5 * (2 * 3 + 1)));
    CHECK(summary.gpu_hours.value_or(Comparison{}).fixed == doctest::Approx(30));
}

TEST_CASE("usage: a fleet that never changes saves nothing, also under overload") {
    CHECK(summarize(hours_of({{noon, noon + 60, fleet_of(3, 1)}, {noon + 60, noon + 90, fleet_of(3, 9)}}))
              .fixed_replicas.decode == 3);
}

TEST_CASE("usage: stored levels give the fixed fleet of the samples, or one replica less") {
    for (unsigned seed = 1; seed <= 10; ++seed) {
        std::mt19937 random{seed};
        Hours hours;
        std::vector<double> needs;
        double shortfall = 0.0;
        for (int i = 0; i < 1080; ++i) {
            const double mean = 12 + 8 * std::sin(i / 100.0);
            needs.push_back(mean + static_cast<double>(random() % 600) / 100);
            shortfall += std::max(0.0, needs.back() - std::ceil(mean + 4));
            record(hours, {noon + 10 * i, noon + 10 * (i + 1), fleet_of(std::ceil(mean + 4), needs.back())});
            for (auto& [index, hour] : hours) hour = decode_record(encode_record(hour)).value();
        }
        std::int64_t exact = 0;
        for (;; ++exact) {
            double own = 0.0;
            for (const double need : needs) own += std::max(0.0, need - static_cast<double>(exact));
            if (own <= shortfall) break;
        }
        const std::int64_t stored = summarize(hours).fixed_replicas.decode.value_or(0);
        CHECK(stored <= exact);
        CHECK(stored >= exact - 1);
    }
}

TEST_CASE("usage: a full record fits, and every changed byte is noticed") {
    Hours hours;
    for (int i = 0; i < 100; ++i) {
        Rates rates = fleet_of(2, i);
        rates.role.prefill = rates.role.decode;
        record(hours, {noon + i, noon + i + 1, rates});
    }
    const std::string bytes = encode_record(hours.begin()->second);
    CHECK(encode_record(decode_record(bytes).value()) == bytes);
    CHECK(static_cast<std::size_t>(ledger_records) * bytes.size() < 5'000'000);
    for (std::size_t i = 0; i < bytes.size(); ++i) {
        std::string changed = bytes;
        changed[i] = static_cast<char>(~changed[i]);
        CHECK(!decode_record(changed));
    }
}

TEST_CASE("usage: the answer shows a loss, gaps, and what is unknown") {
    Rates unmeasured = fleet_of(1, 1);
    unmeasured.cost_per_hour = unmeasured.role.decode.need = std::nullopt;
    UsageJson json{period_of("4h", noon + 3 * hour_s).value()};
    json.add("idle", {hours_of({{noon, noon + hour_s, fleet_of(4, 0.5)}}), {}});
    json.add("classic", {hours_of({{noon, noon + hour_s, unmeasured}}), {}});
    const auto answer = nlohmann::json::parse(json.finish());
    const auto& idle = answer["deployments"][0];
    CHECK(idle["saved_cost"] == -9);
    CHECK(idle["hours_without_data"] == 3);
    CHECK(idle["gaps"].size() == 2);
    CHECK(answer["deployments"][1]["saved_gpu_hours"].is_null());
    CHECK(answer["deployments"][1]["cost"].is_null());
    CHECK(answer["total"]["gpu_hours"] == 10);
    CHECK(answer["total"]["saved_gpu_hours"] == -6);
    CHECK(answer["total"]["cost_per_million_tokens"] == idle["cost_per_million_tokens"]);
    for (const char* last : {"", "7", "0d", "401d", "week"}) CHECK(!period_of(last, noon));
}

}  // namespace
}  // namespace dynaplan::usage
