#include "estimate/estimate.hpp"

#include <cmath>
#include <functional>
#include <numbers>
#include <random>

#include <doctest/doctest.h>
#include <nlohmann/json.hpp>

#include "estimate/estimate_json.hpp"
#include "estimate/history_load.hpp"

namespace dynaplan::estimate::estimate_test {

namespace {

constexpr std::size_t day = 144;  // steps
constexpr double fixed_s = 0.01;
constexpr double request_s = 0.1;  // of an engine's time
constexpr double outputs = 200.0;

LatencyHistogram log_normal(std::vector<double> bounds, double mean_ms, double deviation) {
    bounds.push_back(HUGE_VAL);
    LatencyHistogram h{bounds, {}, mean_ms};
    double below = 0.0;
    for (const double bound : bounds) {
        const double within =
            std::erfc((std::log(mean_ms / bound) / deviation - deviation / 2.0) / std::numbers::sqrt2) / 2.0;
        h.counts.push_back(within - std::exchange(below, within));
    }
    return h;
}

// Four engines, whose passes take the fixed time over the share of their time that work leaves.
struct Engines {
    std::function<double(std::size_t)> busy = daily(0.6);
    std::function<double(std::size_t)> slowness = [](std::size_t) { return 1.0; };
    std::size_t steps = 7 * day;
    double slots = 256.0;
    double ttft_deviation = 0.3;
    std::optional<double> hpa_target{};  // an HPA keeps its engines at most this busy, under the same load

    static std::function<double(std::size_t)> daily(double peak) {
        return [peak](std::size_t i) {
            return peak * (0.6 - 0.4 * std::cos(2.0 * std::numbers::pi * static_cast<double>(i) / day));
        };
    }

    [[nodiscard]] engines::EngineHistory history() const {
        engines::EngineHistory h{.step_s = 600, .startup_s = 120.0, .replica_label = "pod"};
        h.role.decode.replica_gpus = 1.0;
        for (std::size_t i = 0; i < steps; ++i) {
            const double most = slots / (slots + outputs * fixed_s / request_s);
            const double replicas = hpa_target ? std::ceil(4.0 * busy(i) / *hpa_target) : 4.0;
            const double offered = busy(i) * (4.0 / replicas);
            const double work = std::min(offered, most);
            const double rps = replicas * work / request_s;
            const double itl = slowness(i) * fixed_s / (1.0 - work);
            const double waiting = offered > most ? 40.0 : 0.0;
            h.role.decode.steps.push_back({.replicas = replicas,
                                           .requests = rps,
                                           .prompt_tokens = 500.0 * rps,
                                           .decodes = outputs * rps,
                                           .decoding = outputs * rps * itl,
                                           .waiting = waiting});
            h.ttft.push_back({log_normal({250.0, 500.0, 1000.0, 2500.0, 5000.0},
                                         100.0 + 2000.0 * itl + 200.0 * waiting, ttft_deviation)});
            h.itl.push_back({log_normal({10.0, 25.0, 50.0, 75.0, 100.0}, 1000.0 * itl, 0.05)});
        }
        return h;
    }
    [[nodiscard]] Estimate estimated(double itl_s) const {
        return estimate_of(history(), {.ttft_s = 5.0, .itl_s = itl_s});
    }
    [[nodiscard]] double capacity_rps(double itl_s) const {
        const engines::RoleHistory role = history().role.decode;
        return role.steps[1].requests /
               load_of(role, 600.0, plan::EngineKind::aggregated, {5.0, itl_s}).load[1];
    }
};

double cost_of(const Estimate& e) { return e.advised.value_or(FleetFigures{}).gpu_hours; }

nlohmann::json row_of(const Estimate& e) {
    return nlohmann::json::parse(estimate_json({&e, 1}, {}, {})).at("models").at(0);
}

bool has_note(const Estimate& e, const std::string& part) {
    return row_of(e).at("notes").dump().find(part) != std::string::npos;
}

}  // namespace

TEST_CASE("the capacity is where a pass reaches the target, also beyond the loads that were seen") {
    for (const double itl_s : {0.02, 0.035, 0.05})
        CHECK(Engines{.busy = Engines::daily(0.4)}.capacity_rps(itl_s) ==
              doctest::Approx((1.0 - fixed_s / itl_s) / request_s).epsilon(0.12));
}

TEST_CASE("a batch limit that held requests back bounds the capacity") {
    CHECK(Engines{.slots = 20.0}.capacity_rps(0.1) == doctest::Approx(0.5 / request_s).epsilon(0.05));
}

TEST_CASE("some late minutes do not end the extrapolation") {
    const Engines calm{.busy = Engines::daily(0.3)};
    const Engines burst{.busy = [&](std::size_t i) { return i == 3 * day ? 0.85 : calm.busy(i); }};
    const Engines outage{.busy = calm.busy,
                         .slowness = [](std::size_t i) { return i == 3 * day ? 8.0 : 1.0; }};
    CHECK(cost_of(burst.estimated(0.05)) == doctest::Approx(cost_of(calm.estimated(0.05))).epsilon(0.1));
    // A burst that is shorter than its step.
    const Engines brief{.busy = [&](std::size_t i) { return i == 3 * day ? 0.45 : calm.busy(i); },
                        .slowness = [](std::size_t i) { return i == 3 * day ? 3.5 : 1.0; }};
    CHECK(cost_of(brief.estimated(0.05)) == doctest::Approx(cost_of(calm.estimated(0.05))).epsilon(0.1));
    CHECK(cost_of(outage.estimated(0.05)) == doctest::Approx(cost_of(calm.estimated(0.05))).epsilon(0.1));
}

TEST_CASE(
    "a target inside a bucket gives a range of the attainment, and the spread at other loads places it") {
    const Estimate e = Engines{.busy = Engines::daily(0.65)}.estimated(0.035);
    CHECK(e.actual.value_or(FleetFigures{}).attainment > 0.999);
    CHECK(e.actual_attainment.value_or(Range{}).least < 0.99);
    CHECK(e.actual_attainment.value_or(Range{}).most == doctest::Approx(1.0));
}

TEST_CASE("the note on today's attainment names what leaves it open") {
    const std::string bucket = "a target lies inside a bucket";
    const std::string overlap = "whether the same requests missed both targets";
    const auto estimated = [](double ttft_s, double itl_s) {
        return estimate_of(Engines{.busy = Engines::daily(0.63), .ttft_deviation = 1.0}.history(),
                           {.ttft_s = ttft_s, .itl_s = itl_s});
    };
    const auto causes = [&](const Estimate& e) {
        return std::pair{has_note(e, bucket), has_note(e, overlap)};
    };
    CHECK(causes(estimated(0.5, 0.025)) == std::pair{false, true});
    CHECK(causes(estimated(5.0, 0.035)) == std::pair{true, false});
    CHECK(causes(estimated(0.35, 0.025)) == std::pair{true, true});
    CHECK(causes(estimated(0.5, 0.075)) == std::pair{false, false});
}

TEST_CASE("the notes say what lowered the confidence") {
    const Estimate wide{.doubts = {Doubt::under_a_week},
                        .actual = FleetFigures{100.0},
                        .advised = FleetFigures{70.0},
                        .advised_gpu_hours = {60.0, 100.0}};
    CHECK(row_of(wide)["confidence_causes"] == nlohmann::json{"wide_range"});
    CHECK(has_note(wide, "the confidence is low: the range of the saving is over"));
    CHECK(has_note(wide, "\"less than a week"));

    Estimate narrow = wide;
    narrow.advised_gpu_hours = {65.0, 75.0};
    CHECK(has_note(narrow, "the confidence is medium: less than a week"));
    narrow.doubts.insert(Doubt::overloaded);
    CHECK(row_of(narrow)["confidence_causes"] == nlohmann::json{"overloaded"});
    CHECK(has_note(narrow, "the confidence is low: its engines had queues"));
    narrow.doubts = {Doubt::gpus_assumed};
    CHECK(!has_note(narrow, "confidence"));
}

TEST_CASE("the saving is the likely one with its range, and a loss only if all of the range is") {
    const auto text_of = [](double likely, Range range, std::set<Doubt> doubts = {}) {
        return row_of({.doubts = std::move(doubts),
                       .actual = FleetFigures{100.0},
                       .advised = FleetFigures{likely},
                       .advised_gpu_hours = range})
            .value("saving", "");
    };
    CHECK(text_of(70.2, {61.5, 92.5}) == "about 30% (7% to 39%)");
    CHECK(text_of(56.0, {20.0, 93.0}, {Doubt::capacity_bound}) == "about 44% (at least 7%)");
    CHECK(text_of(103.0, {90.0, 112.0}) == "about -3% (-12% to 10%)");
    CHECK(text_of(112.0, {105.0, 120.0}) == "loss of about 12% (5% to 20%)");
    CHECK(text_of(25.0, {25.0, 25.0}) == "75%");
    CHECK(text_of(100.0 / 3.0, {100.0 / 3.0, 100.0 / 3.0}) == "67%");
    CHECK(text_of(200.0, {200.0, 200.0}) == "loss of 100%");
}

TEST_CASE("an HPA's fleet that met the targets bounds the cost") {
    const Estimate e = Engines{.busy = Engines::daily(1.0), .hpa_target = 0.5}.estimated(0.05);
    REQUIRE(e.actual.value_or(FleetFigures{}).attainment > 0.99);
    CHECK(e.doubts.contains(Doubt::far_beyond_seen));
    CHECK(e.saving().value_or(Range{-1.0}).least >= 0.0);
}

TEST_CASE("the worst case has the reserve for random arrivals once") {
    const engines::RoleHistory role =
        Engines{.busy = Engines::daily(1.0), .hpa_target = 0.5}.history().role.decode;
    const HistoryLoad load = load_of(role, 600.0, plan::EngineKind::aggregated, {5.0, 0.05});
    const double limit = load.lowest_limit(role, 99.0);
    const std::vector<double> headroom = load.headroom(99.0);
    double fullest = 0.0;
    for (std::size_t i = 0; i < role.steps.size(); ++i) {
        const double own = load.load[i] / limit;
        fullest = std::max(fullest, (own + headroom[i] * std::sqrt(own)) / role.steps[i].replicas);
    }
    CHECK(limit > 1.02 * load.carried);
    CHECK(fullest == doctest::Approx(1.0).epsilon(0.02).scale(0.0));
}

TEST_CASE("separate prefill engines make the confidence low") {
    engines::EngineHistory history = Engines{}.history();
    history.role.prefill = history.role.decode;
    const Estimate e = estimate_of(history, {.ttft_s = 5.0, .itl_s = 0.025});
    CHECK(has_note(e, "the confidence is low: with separate prefill engines"));
}

TEST_CASE("the range widens, and the confidence falls, with the distance from what a replica has carried") {
    const Estimate near = Engines{}.estimated(0.025);
    const Estimate far = Engines{.busy = Engines::daily(0.3)}.estimated(0.1);
    const auto width = [](const Estimate& e) {
        return e.saving().value_or(Range{}).most - e.saving().value_or(Range{}).least;
    };
    CHECK(width(far) > 1.5 * width(near));
    CHECK(near.confidence() >= Confidence::medium);
    CHECK(far.confidence() == Confidence::low);
}

TEST_CASE("a level load shows only a bound, and never a loss for a fleet that reached the setting") {
    const Estimate e = Engines{.busy = [](std::size_t) { return 0.3; }}.estimated(0.05);
    CHECK(e.doubts.contains(Doubt::capacity_bound));
    CHECK(e.confidence() == Confidence::low);
    CHECK(e.saving().value_or(Range{-1.0}).least >= 0.0);
    CHECK(cost_of(e) <= 4.0 * 7 * 24);
}

TEST_CASE("the TTFT bounds the time of a prompt that the passes cannot tell from that of its output") {
    const engines::RoleHistory role = Engines{}.history().role.decode;
    CHECK(load_of(role, 600.0, plan::EngineKind::aggregated, {1.0, 0.05, 0.03}).cost.prompt_s < 0.035);
}

TEST_CASE("engines that are nearly idle need no more than the minimum") {
    CHECK(cost_of(Engines{.busy = Engines::daily(0.0005)}.estimated(0.05)) == doctest::Approx(7 * 24));
}

TEST_CASE("the noise of a few requests is no growth of the latency") {
    const Engines engines{.busy = Engines::daily(0.0005),
                          .slowness = [](std::size_t i) { return 1.0 + 100.0 * Engines::daily(0.0005)(i); }};
    CHECK(cost_of(engines.estimated(0.05)) == doctest::Approx(7 * 24));
}

TEST_CASE("an engine upgrade and a warning make the confidence low") {
    const Estimate upgraded =
        Engines{.slowness = [](std::size_t i) { return i < 6 * day ? 1.0 : 0.75; }}.estimated(0.025);
    CHECK(upgraded.doubts.contains(Doubt::speed_changed));
    CHECK(upgraded.confidence() == Confidence::low);
    engines::EngineHistory history = Engines{}.history();
    history.warnings.emplace_back("something");
    CHECK(estimate_of(history, {.ttft_s = 5.0, .itl_s = 0.025}).confidence() == Confidence::low);
}

TEST_CASE("any counters give finite figures within their range, or none") {
    std::mt19937 random{1};
    const auto odd = [&](double usual) {
        return std::array{usual, usual, usual, 0.0, 1e-9, 1e11}.at(random() % 6);
    };
    for (std::size_t round = 0; round < 60; ++round) {
        engines::EngineHistory h = Engines{.steps = 1 + round}.history();
        for (engines::EngineStep& s : h.role.decode.steps) {
            s = {static_cast<double>(random() % 4),
                 0.0,
                 odd(s.requests),
                 odd(s.prompt_tokens),
                 odd(0.0),
                 odd(s.decodes),
                 odd(s.decoding),
                 odd(0.0),
                 random() % 8 == 0 ? odd(1.0) : 0.0,
                 odd(0.5)};
        }
        for (engines::LatencyWindow& window : h.itl) window.rates.sum_ms = odd(window.rates.sum_ms);
        if (round % 3 == 0) h.role.prefill = h.role.decode;
        if (round % 5 == 0) h.itl.clear();
        const Estimate e = estimate_of(h, {});
        CAPTURE(round);
        CHECK(nlohmann::json::accept(estimate_json({&e, 1}, {}, {})));
        if (!e.advised) continue;
        CHECK(std::isfinite(e.advised_gpu_hours.most));
        CHECK(e.advised_gpu_hours.least <= cost_of(e) * (1.0 + 1e-9));
        CHECK(cost_of(e) <= e.advised_gpu_hours.most * (1.0 + 1e-9));
    }
}

}  // namespace dynaplan::estimate::estimate_test
