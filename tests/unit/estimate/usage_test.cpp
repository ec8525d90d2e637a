#include "ledger/usage.hpp"

#include <algorithm>
#include <cmath>
#include <functional>
#include <numbers>
#include <random>
#include <vector>

#include <doctest/doctest.h>
#include <nlohmann/json.hpp>

#include "backtest/history_record.hpp"
#include "estimate/summary_json.hpp"
#include "ledger/ledger_record.hpp"

namespace dynaplan::estimate::usage_test {
namespace {

constexpr double noon = 500'000 * ledger::hour_s;

// Replicas of 2 GPUs.
ledger::Rates fleet_of(double replicas, double need, double price = 3.0) {
    ledger::Rates rates{2.0 * replicas, price * replicas, 10.0, 0.9, 1000.0};
    rates.role.decode = {replicas, need, 2.0, price, need};
    return rates;
}

ledger::Hours hours_of(const std::vector<ledger::Sample>& samples) {
    ledger::Hours hours;
    for (const ledger::Sample& sample : samples) ledger::record(hours, sample);
    return hours;
}

// With the load history of the same samples.
Summary summary_of(const std::vector<ledger::Sample>& samples) {
    backtest::History history;
    for (const ledger::Sample& sample : samples) ledger::record(history, sample);
    return summarize(hours_of(samples), history);
}

// Two days on which 2 replicas carry the night, and 8 the other 12 hours.
std::vector<ledger::Sample> two_days(const std::function<void(ledger::Rates&)>& change = [](ledger::Rates&) {
}) {
    std::vector<ledger::Sample> samples;
    for (int half = 0; half < 4; ++half) {
        ledger::Rates rates = half % 2 == 0 ? fleet_of(2, 1.5) : fleet_of(8, 7.5);
        rates.attainment = 0.995;
        change(rates);
        samples.push_back(
            {noon + 12 * half * ledger::hour_s, noon + 12 * (half + 1) * ledger::hour_s, rates});
    }
    return samples;
}

std::vector<ledger::Sample> minutes_of(int hours, const std::function<ledger::Rates(int)>& rates_at) {
    std::vector<ledger::Sample> samples;
    samples.reserve(60 * static_cast<std::size_t>(hours));
    for (int minute = 0; minute < 60 * hours; ++minute)
        samples.push_back({noon + 60 * minute, noon + 60 * (minute + 1), rates_at(minute)});
    return samples;
}

TEST_CASE("usage: a sample is split at the hour, and no time is counted twice") {
    const ledger::Rates rates = fleet_of(4, 3);
    const ledger::Hours hours = hours_of(
        {{noon - 10, noon + 20, rates}, {noon + 5, noon + 30, rates}, {noon - 600, noon - 5, rates}});
    CHECK(hours.begin()->second.totals.seconds == 10);
    CHECK(hours.rbegin()->second.totals.seconds == 30);
    const ledger::Totals totals = summarize(hours).totals;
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
    CHECK(after(ledger::longest_restart_s + 1).seconds == 20);
    CHECK(summarize(hours_of({{noon + 100, noon + 110, fleet_of(2, 1), true}})).totals.seconds == 10);
}

TEST_CASE("usage: the fixed fleet carries the peak, at the prices of each time") {
    const Summary summary =
        summarize(hours_of({{noon, noon + 2 * ledger::hour_s, fleet_of(2, 1.5, 3)},
                            {noon + 2 * ledger::hour_s, noon + 3 * ledger::hour_s, fleet_of(6, 4.2, 1)}}));
    CHECK(summary.baselines.value().fixed_replicas.decode == 5);
    CHECK(summary.totals.cost == doctest::Approx(2 * 2 * 3 + 6));
    CHECK(summary.fixed.value().cost.value() == doctest::Approx(5 * (2 * 3 + 1)));
    CHECK(summary.fixed.value().gpu_hours == doctest::Approx(30));
    CHECK(summary.marks.contains(Mark::coarse));
}

TEST_CASE("usage: a fleet that never changes saves nothing, also under overload") {
    const std::vector<ledger::Sample> samples{{noon, noon + 60, fleet_of(3, 1)},
                                              {noon + 60, noon + 90, fleet_of(3, 2.5)}};
    CHECK(summary_of(samples).fixed.value().saved_gpu_hours == doctest::Approx(0.0));
    for (const Summary& overloaded : {summary_of({{noon, noon + ledger::hour_s, fleet_of(3, 9)}}),
                                      summarize(hours_of({{noon, noon + ledger::hour_s, fleet_of(3, 9)}}))}) {
        CHECK(overloaded.fixed.value().gpu_hours >= 18);
        CHECK(overloaded.fixed.value().attainment == 1.0);
        CHECK(overloaded.fixed.value().saved_gpu_hours == 0.0);
        CHECK(overloaded.marks.contains(Mark::below_setting));
    }
}

TEST_CASE("usage: stored levels give the fixed fleet of the load history, within one replica") {
    for (unsigned seed = 1; seed <= 10; ++seed) {
        std::mt19937 random{seed};
        ledger::Hours hours;
        backtest::History history;
        for (int i = 0; i < 1080; ++i) {
            const double mean = 12 + 8 * std::sin(i / 100.0);
            ledger::Sample sample{
                noon + 15 * i, noon + 15 * (i + 1),
                fleet_of(std::ceil(mean + 4), mean + static_cast<double>(random() % 300) / 100)};
            sample.rates.attainment = 1.0;
            ledger::record(hours, sample);
            ledger::record(history, sample);
            for (auto& [index, hour] : hours)
                hour = ledger::decode_record(ledger::encode_record(hour)).value();
        }
        const double exact = summarize(hours, history).baselines.value().fixed_replicas.decode.value();
        const double stored = summarize(hours).baselines.value().fixed_replicas.decode.value();
        CHECK(std::abs(stored - exact) <= 1.0);
    }
}

TEST_CASE("usage: the saving is against the cheaper baseline, and stands beside its attainment") {
    const Summary summary = summary_of(two_days());
    CHECK(summary.fixed.value().saved_gpu_hours == doctest::Approx(2 * 6 * 24));
    CHECK(std::abs(summary.hpa.value().saved_gpu_hours) < 0.02 * summary.hpa.value().gpu_hours);
    CHECK(summary.hpa.value().attainment >= 0.985);
    CHECK(summary.marks.empty());
    CHECK(summary.is_reliable());
}

TEST_CASE("usage: a saving is in doubt below the setting, without an attainment, and for less than a day") {
    const Summary late = summary_of(two_days([](ledger::Rates& r) { r.attainment = 0.97; }));
    CHECK(late.marks == std::set{Mark::below_setting});
    const Summary allowed =
        summary_of(two_days([](ledger::Rates& r) { r.attainment_setting = *(r.attainment = 0.97); }));
    CHECK(allowed.marks.empty());
    const Summary unknown = summary_of(two_days([](ledger::Rates& r) { r.attainment.reset(); }));
    CHECK(unknown.marks == std::set{Mark::attainment_unknown});
    const Summary brief = summary_of({two_days().front()});
    CHECK(brief.marks == std::set{Mark::too_short});
    for (const Summary& summary : {late, unknown, brief}) CHECK(!summary.is_reliable());
}

TEST_CASE("usage: advisory hours do not excuse the planner's own, and weak advice is marked") {
    std::vector<ledger::Sample> samples = two_days([](ledger::Rates& r) {
        r.control = backtest::Control::others;
        r.attainment = 1.0;
    });
    samples.push_back({noon + 48 * ledger::hour_s, noon + 49 * ledger::hour_s, fleet_of(8, 7.5)});
    CHECK(summary_of(samples).marks == std::set{Mark::below_setting, Mark::too_short, Mark::advisory});

    const Summary bursts = summary_of(minutes_of(12, [](int minute) {
        ledger::Rates rates = fleet_of(24, minute % 60 < 10 ? 20 : 4);
        rates.control = backtest::Control::others;
        return rates;
    }));
    CHECK(bursts.marks == std::set{Mark::advice_below_setting, Mark::advice_too_short, Mark::advisory});
    CHECK(!bursts.is_advice_reliable());
}

TEST_CASE("usage: the advice's attainment covers the same time as its GPU-hours") {
    std::vector<ledger::Sample> samples = two_days();
    for (int minute = 0; minute < 30; ++minute) {
        ledger::Rates rates = fleet_of(24, minute < 20 ? 4 : 20);
        rates.control = backtest::Control::others;
        const double at = noon + 48 * ledger::hour_s + 60 * minute;
        samples.push_back({at, at + 60, rates});
    }
    const double alone = summary_of({samples.end() - 30, samples.end()}).advice.value().attainment;
    REQUIRE(alone < 0.9);
    CHECK(summary_of(samples).advice.value().attainment ==
          doctest::Approx((48 * 0.995 + 0.5 * alone) / 48.5).epsilon(0.002));
}

TEST_CASE("usage: a total has every deployment in every figure") {
    Summary total = summary_of(two_days());
    const Summary advised =
        summary_of(two_days([](ledger::Rates& r) { r.control = backtest::Control::others; }));
    const Summary scaled = total;
    total.add(advised);
    CHECK(total.advice.value().cost.value() ==
          doctest::Approx(scaled.totals.cost + advised.advice.value().cost.value()));
    CHECK(total.hpa.value().cost.value() ==
          doctest::Approx(scaled.hpa.value().cost.value() + advised.totals.cost));
    CHECK(total.hpa.value().saved_cost == scaled.hpa.value().saved_cost);
}

TEST_CASE("usage: a gap, a wake from zero and a long period are no handicap for the HPA") {
    const auto ratio_of = [](const std::vector<ledger::Sample>& samples) {
        const Comparison hpa = summary_of(samples).hpa.value();
        return hpa.saved_gpu_hours / hpa.gpu_hours;
    };
    const auto wave = [](int period, int paused_from) {
        return [=](int minute) {
            const double load = 11 - 8 * std::cos(2 * std::numbers::pi * minute / period);
            ledger::Rates rates = fleet_of(std::ceil(load + 1), load);
            rates.attainment = 1.0;
            rates.startup_s = period / 2.0;
            if (minute % 1440 >= paused_from && minute % 1440 < 660)
                rates.control = backtest::Control::operator_order;
            return rates;
        };
    };
    CHECK(ratio_of(minutes_of(47, wave(1440, 240))) < ratio_of(minutes_of(47, wave(1440, 660))) + 0.03);
    CHECK(ratio_of(minutes_of(96, wave(120, 660))) < ratio_of(minutes_of(46, wave(120, 660))) + 0.01);
    CHECK(ratio_of(minutes_of(26, [](int minute) {
              return fleet_of(minute % 60 < 15 ? 1 : 0, minute % 60 < 10 ? 0.5 : 0);
          })) < 0.05);
}

TEST_CASE("usage: the roles share a budget, and a baseline has the maximum of each time") {
    ledger::Rates both = fleet_of(3, 2.5);
    both.role.prefill = both.role.decode;
    ledger::apply_gpu_budget(both, 16);
    CHECK(both.role.decode.maximum == 5);
    CHECK(both.role.prefill.maximum == 5);

    std::vector<ledger::Sample> samples{{noon, noon + ledger::hour_s, fleet_of(4, 9)},
                                        {noon + ledger::hour_s, noon + 2 * ledger::hour_s, fleet_of(10, 9)}};
    samples.front().rates.role.decode.maximum = 4;
    CHECK(summary_of(samples).fixed.value().gpu_hours <= 2 * (4 + 12));
}

TEST_CASE("usage: the retries of an outage add no saving at other times") {
    ledger::Rates lost = fleet_of(0, 40);
    lost.attainment = 0.0;
    for (const double begin : {600.0, 600.5, 607.0}) {
        CAPTURE(begin);
        const Summary summary =
            summary_of({{noon, noon + begin, fleet_of(3, 2.8)}, {noon + begin, noon + 900, lost}});
        CHECK(summary.fixed.value().gpu_hours > 10 * summary.totals.gpu_s / ledger::hour_s);
        CHECK(summary.fixed.value().saved_cost == 0.0);
        CHECK(summary.hpa.value().saved_gpu_hours == 0.0);
    }
    std::vector<ledger::Sample> days = two_days();
    const double saved = summary_of(days).fixed.value().saved_cost;
    days.push_back({days.back().to, days.back().to + ledger::hour_s, lost});
    CHECK(summary_of(days).fixed.value().saved_cost == doctest::Approx(saved));
}

TEST_CASE("usage: an outage saves nothing") {
    ledger::Rates lost = fleet_of(0, 2.8);
    lost.attainment = 0.0;
    const std::vector<ledger::Sample> samples{{noon, noon + 600, fleet_of(4, 2.8)},
                                              {noon + 600, noon + 1800, lost}};
    CHECK(summary_of(samples).fixed.value().saved_cost < 0.0);
    CHECK(summary_of(samples).hpa.value().saved_cost < 0.0);
    CHECK(summarize(hours_of(samples)).fixed.value().saved_cost <= 0.0);
    lost.role.decode.need = lost.role.decode.load = std::nullopt;
    CHECK(!summarize(hours_of({samples.front(), {noon + 600, noon + 1800, lost}})).fixed);
}

TEST_CASE(
    "usage: a pause, advisory mode and an unknown load count for neither fleet, also without the history") {
    const std::vector<std::function<void(ledger::Rates&)>> changes{
        [](ledger::Rates& r) { r.control = backtest::Control::operator_order; },
        [](ledger::Rates& r) { r.control = backtest::Control::others; },
        [](ledger::Rates& r) { r.role.decode.need = r.role.decode.load = std::nullopt; }};
    for (const auto& change : changes) {
        const auto samples = two_days([&](ledger::Rates& r) {
            if (r.gpus < 8) change(r);
        });
        for (const Summary& summary : {summary_of(samples), summarize(hours_of(samples))}) {
            CHECK(summary.compared_s == doctest::Approx(24 * ledger::hour_s));
            CHECK(summary.fixed.value().saved_gpu_hours == doctest::Approx(0.0));
            CHECK(summary.fixed.value().gpu_hours == doctest::Approx(summary.totals.gpu_s / ledger::hour_s));
        }
    }
}

TEST_CASE("usage: advisory mode prices the advice, and credits no saving") {
    const Summary summary = summary_of(two_days([](ledger::Rates& r) {
        r.role.decode.ready = 12;
        r.gpus = 24;
        r.cost_per_hour = 36;
        r.control = backtest::Control::others;
    }));
    CHECK(!summary.hpa);
    CHECK(summary.marks == std::set{Mark::advisory});
    CHECK(summary.advice.value().cost.value() > 48 * 5 * 3);
    CHECK(summary.advice.value().cost.value() < 48 * 6 * 3);
    CHECK(summary.advice.value().attainment > 0.98);
}

TEST_CASE("usage: GPUs that are paid for anyway save GPU-hours, and no money") {
    const auto samples = two_days([](ledger::Rates& r) {
        r.prepaid_per_hour = r.cost_per_hour.value();
        r.role.decode.replica_price = 0.0;
    });
    for (const Summary& summary : {summary_of(samples), summarize(hours_of(samples))}) {
        CHECK(summary.fixed.value().saved_gpu_hours > 200);
        CHECK(summary.fixed.value().saved_cost == 0.0);
        CHECK(summary.fixed.value().cost == summary.totals.cost);
    }
}

TEST_CASE("usage: useful time is what the load and batch work fill, and survives in a full record") {
    ledger::Hours hours;
    for (int i = 0; i < 100; ++i) {
        ledger::Rates rates = fleet_of(4, i % 2 == 0 ? 2.0 : 9.0);  // an overload leaves batch work nothing
        rates.role.decode.need = i;
        rates.role.decode.batch_load = 1.0;
        rates.batch_tokens = 300.0;
        rates.role.prefill = rates.role.decode;
        rates.gpus *= 2.0;
        ledger::record(hours, {noon + i, noon + i + 1, rates});
    }
    ledger::Hour hour = hours.begin()->second;
    const ledger::Totals stored = ledger::decode_record(ledger::encode_record(hour)).value().totals;
    CHECK(stored.useful_gpu_s / stored.measured_gpu_s == doctest::Approx(0.875));
    CHECK(stored.batch_gpu_s / stored.measured_gpu_s == doctest::Approx(0.125));
    CHECK(stored.batch_tokens == 30'000.0);

    // As an earlier release has filled it.
    for (const Role role : all_roles) hour.role[role].need.resize(ledger::Hour::max_levels, {100.0, 1.0});
    const ledger::Hour full = ledger::decode_record(ledger::encode_record(hour)).value();
    CHECK(full.role.decode.need.size() == ledger::Hour::max_levels);
    CHECK(full.totals.measured_gpu_s == 0.0);
}

TEST_CASE("usage: the replicas of a backlog are no loss against the baseline, and a note says so") {
    std::vector<ledger::Sample> samples = two_days();
    const Summary before = summary_of(samples);
    ledger::Rates rates = fleet_of(20, 1.5);
    rates.control = backtest::Control::backlog;
    rates.batch_tokens = 900.0;
    samples.push_back({samples.back().to, samples.back().to + 8.0 * ledger::hour_s, rates});
    const Summary after = summary_of(samples);
    CHECK(after.saving.value().gpu_hours.saved() == doctest::Approx(before.saving.value().gpu_hours.saved()));
    CHECK(after.marks.contains(Mark::backlog));
    CHECK(!after.marks.contains(Mark::paused));

    backtest::History history;
    ledger::record(history, samples.back());
    const std::string bytes = backtest::encode_record(history.begin()->second);
    CHECK(bytes.at(4) == backtest::backlog_history_version);
    CHECK(backtest::decode_record(bytes).value().steps.back().control == backtest::Control::backlog);
}

TEST_CASE("usage: a full record fits, and every changed byte is noticed") {
    ledger::Hours hours;
    for (int i = 0; i < 100; ++i) {
        ledger::Rates rates = fleet_of(2, i);
        rates.role.prefill = rates.role.decode;
        ledger::record(hours, {noon + i, noon + i + 1, rates});
    }
    const std::string bytes = ledger::encode_record(hours.begin()->second);
    CHECK(ledger::encode_record(ledger::decode_record(bytes).value()) == bytes);
    CHECK(static_cast<std::size_t>(ledger::ledger_records) * bytes.size() < 5'000'000);
    for (std::size_t i = 0; i < bytes.size(); ++i) {
        std::string changed = bytes;
        changed[i] = static_cast<char>(~changed[i]);
        CHECK(!ledger::decode_record(changed));
    }
}

TEST_CASE("usage: a record with a vanishing total opens, and gives finite figures") {
    const ledger::Hour whole = hours_of({{noon, noon + ledger::hour_s, fleet_of(2, 1.5)}}).begin()->second;
    for (const auto member : ledger::totals_members) {
        ledger::Hour hour = whole;
        hour.totals.*member = 1e-307;
        const auto read = ledger::decode_record(ledger::encode_record(hour));
        REQUIRE(read.has_value());
        const Summary summary = summarize({{read->index, *read}}, {}, {WhatIf{}});
        CHECK(std::isfinite(summary.priced_tokens));
        for (const Comparison& other : {summary.fixed.value_or(Comparison{}), summary.what_ifs.at(0)})
            CHECK(std::isfinite(other.gpu_hours + other.saved_gpu_hours + other.attainment));
    }
}

TEST_CASE("usage: the answer shows a loss, gaps, and what is unknown") {
    ledger::Rates unmeasured = fleet_of(1, 1);
    unmeasured.cost_per_hour = unmeasured.role.decode.need = std::nullopt;
    UsageJson json{
        period_of(ledger::range_of({"4h"}, noon + 3 * ledger::hour_s).value(), noon + 3 * ledger::hour_s)};
    json.add("idle", {hours_of({{noon, noon + ledger::hour_s, fleet_of(4, 0.5)}}), {}});
    json.add("classic", {hours_of({{noon, noon + ledger::hour_s, unmeasured}}), {}});
    const auto answer = nlohmann::json::parse(json.finish());
    const auto& idle = answer["deployments"][0];
    CHECK(idle["saved_cost"].get<double>() == doctest::Approx(-9));
    CHECK(idle["hours_without_data"] == 3);
    CHECK(idle["gaps"].size() == 2);
    CHECK(answer["deployments"][1]["saved_gpu_hours"].is_null());
    CHECK(answer["deployments"][1]["cost"].is_null());
    CHECK(answer["total"]["gpu_hours"] == 10);
    CHECK(answer["total"]["saved_gpu_hours"].get<double>() == doctest::Approx(-6));
    CHECK(answer["total"]["reliable"] == false);
    CHECK(answer["total"]["cost_per_million_tokens"] == idle["cost_per_million_tokens"]);
    for (const char* last : {"", "7", "0d", "401d", "week"}) CHECK(!ledger::range_of({last}, noon));
}

TEST_CASE("time range: a ledger's period has the hours that the range touches") {
    constexpr double present = 1'800'000'000.0;
    CHECK(period_of({present - 2 * ledger::hour_s, present - ledger::hour_s}, present).last_hour() ==
          ledger::hour_of(present) - 2);
    CHECK(period_of({present - 2 * ledger::hour_s, present - 1.0}, present + ledger::hour_s).end == present);
}

}  // namespace
}  // namespace dynaplan::estimate::usage_test
