// What `usage` says about the hours in which another autoscaler sized the fleet.
#include <algorithm>
#include <cmath>
#include <functional>
#include <numbers>
#include <random>
#include <span>
#include <vector>

#include <doctest/doctest.h>
#include <nlohmann/json.hpp>

#include "estimate/summary_json.hpp"

namespace dynaplan::estimate::advice_test {
namespace {

constexpr std::int64_t first_hour = 500'000;
constexpr int steps_per_hour = 240;

using Change = std::function<void(ledger::Rates&, int step)>;

// An HPA under a daily load that wanders. Its replicas have 2 GPUs.
struct OtherAutoscaler {
    int hours = 26;
    int startup_steps = 20;
    int draining_steps = 0;
    double least_replicas = 1.0;
    Change change = [](ledger::Rates&, int) {};

    [[nodiscard]] Excerpt excerpt() const {
        constexpr int window_steps = 20;
        std::mt19937 random{1};
        std::vector<double> wishes;
        std::vector<double> orders;
        const auto last = [](const std::vector<double>& all, int steps) {
            return std::span{all}.last(std::min(static_cast<std::size_t>(steps), all.size()));
        };
        double wander = 0.0;
        Excerpt excerpt;
        for (int i = 0; i < hours * steps_per_hour; ++i) {
            wander = 0.9 * wander + 0.12 * (static_cast<double>(random() % 1000) / 1000.0 - 0.5);
            const double load =
                (5.0 - 3.0 * std::cos(2.0 * std::numbers::pi * i / (24 * steps_per_hour))) * std::exp(wander);
            wishes.push_back(std::max(least_replicas, std::ceil(load / 0.6)));
            orders.push_back(std::ranges::max(last(wishes, window_steps)));
            const double ready = std::ranges::min(last(orders, startup_steps + 1));
            const double held = std::ranges::max(last(orders, draining_steps + 1));
            ledger::Rates rates{.gpus = 2.0 * held,
                                .requests = 10.0,
                                .attainment = 1.0,
                                .control = backtest::Control::others};
            rates.role.decode = {
                .ready = ready, .need = load, .replica_gpus = 2.0, .load = load, .minimum = 1.0};
            change(rates, i);
            const double from = first_hour * ledger::hour_s + backtest::step_s * i;
            const ledger::Sample sample{from, from + backtest::step_s, rates};
            ledger::record(excerpt.hours, sample);
            ledger::record(excerpt.history, sample);
        }
        return excerpt;
    }

    [[nodiscard]] nlohmann::json usage(std::vector<WhatIf> what_ifs = {}) const {
        Period period{first_hour, static_cast<double>(first_hour + hours) * ledger::hour_s};
        period.what_ifs = std::move(what_ifs);
        UsageJson json{period};
        json.add("chat", excerpt());
        return nlohmann::json::parse(json.finish()).at("deployments").at(0);
    }
};

bool has_note(const nlohmann::json& row, const std::string& part) {
    return std::ranges::any_of(row.at("notes"), [&part](const nlohmann::json& note) {
        return note.get<std::string>().find(part) != std::string::npos;
    });
}

// The GPU-hours that the advice has more than the real fleet.
double advised_difference(const nlohmann::json& row) {
    return row.at("advised_gpu_hours").get<double>() - row.at("gpu_hours").get<double>();
}

}  // namespace

TEST_CASE("advice: it waits as long for a replica as the other autoscaler did") {
    const auto row =
        OtherAutoscaler{}.usage({{.startup_s = 300.0}, {.startup_s = 120.0}, {.slo_attainment = 99.0}});
    const double advised = row.at("advised_gpu_hours");
    CHECK(advised == doctest::Approx(row["what_if"][0]["gpu_hours"].get<double>()));
    CHECK(advised > 1.02 * row["what_if"][1]["gpu_hours"].get<double>());
    CHECK(advised == doctest::Approx(row["what_if"][2]["gpu_hours"].get<double>()));
    CHECK(has_note(row, "startup time of 300 s, as measured"));
}

TEST_CASE("advice: replicas that drain, and the GPUs of another role, do not change the startup time") {
    const auto with_prefill = [](ledger::Rates& rates, int) {
        rates.role.prefill = {.ready = 3.0, .need = 1.0, .replica_gpus = 4.0, .load = 1.0};
        rates.gpus += 12.0;
    };
    for (const OtherAutoscaler& other :
         {OtherAutoscaler{.hours = 8, .startup_steps = 40, .draining_steps = 4},
          OtherAutoscaler{.hours = 8, .startup_steps = 40, .change = with_prefill}})
        CHECK(other.usage().value("advised_startup", nlohmann::json{}) ==
              nlohmann::json{{"seconds", 600}, {"measured", true}});
}

TEST_CASE("advice: without a start, a note says which startup time is assumed") {
    OtherAutoscaler other{.hours = 4, .least_replicas = 30.0};
    SUBCASE("a fixed fleet") {}
    SUBCASE("only the ready replicas are known") { other = {.hours = 4, .startup_steps = 0}; }
    SUBCASE("a replica that restarts had its GPUs before") {
        other.change = [](ledger::Rates& rates, int step) { rates.role.decode.ready -= step % 50 < 3; };
    }
    const auto row = other.usage();
    CHECK(has_note(row, "assumes a startup time of 120 s"));
    CHECK(row.value("advised_startup", nlohmann::json{}) ==
          nlohmann::json{{"seconds", 120}, {"measured", false}});
}

TEST_CASE("advice: later hours of the period do not change it") {
    constexpr int advisory_hours = 26;
    const auto row = OtherAutoscaler{.hours = advisory_hours}.usage({{.slo_attainment = 95.0}});
    OtherAutoscaler longer;
    const auto later = [](const std::function<void(ledger::Rates&)>& change) {
        return [change](ledger::Rates& rates, int step) {
            if (step < advisory_hours * steps_per_hour) return;
            rates.control = backtest::Control::operator_order;
            change(rates);
        };
    };
    SUBCASE("more than two days") {
        longer = {.hours = 60, .change = later([](ledger::Rates&) {})};
    }
    SUBCASE("another setting") {
        longer = {.hours = 28, .change = later([](ledger::Rates& r) { r.attainment_setting = 0.9; })};
    }
    const auto other = longer.usage({{.slo_attainment = 95.0}});
    CHECK(other.at("advised_attainment") == row.at("advised_attainment"));
    CHECK(other["what_if"][0]["attainment"] == row["what_if"][0]["attainment"]);
    CHECK(advised_difference(other) == doctest::Approx(advised_difference(row)));
}

TEST_CASE("advice: it has the same steps in more than two days as in less") {
    const auto attainment_in = [](int hours) {
        return OtherAutoscaler{.hours = hours}.usage().at("advised_attainment").get<double>();
    };
    CHECK(std::abs(attainment_in(49) - attainment_in(48)) < 0.0003);
}

}  // namespace dynaplan::estimate::advice_test
