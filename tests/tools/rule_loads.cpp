#include "tools/rule_loads.hpp"

#include <cmath>
#include <numbers>
#include <utility>

#include "support/field_fleet.hpp"
#include "tools/fluid_day.hpp"

namespace dynaplan::support {

namespace {

using enum sim::Shape;

constexpr Seconds hour{3600.0};
constexpr sim::Load level_load{constant, 10.0};
constexpr sim::Load sine_load{diurnal, 4.0, 20.0};
constexpr sim::Load step_load{step, 3.0, 14.0, Seconds{1200}};

trial::Setup an_hour_of(const sim::Load& load, std::int64_t replicas, Mode mode = Mode::agg) {
    trial::Setup setup = field_fleet(load, replicas, mode);
    setup.length = hour;
    return setup;
}

LoadScore run_requests(trial::Setup setup, std::uint64_t rules_left_out, std::uint64_t seed) {
    setup.planner.rules_left_out = rules_left_out;
    const trial::ScoreCard card = trial::run(setup, seed).card;
    return {100.0 * card.requests.attainment, card.gpu_hours, card.reversals_per_hour};
}

// A load on the fleet of single requests.
RuleLoad requests(const char* name, const trial::Setup& setup) {
    return {name, [setup](std::uint64_t rules_left_out, std::uint64_t seed) {
                return run_requests(setup, rules_left_out, seed);
            }};
}

// Each seed draws other bursts, so that no rule is judged by one sequence.
RuleLoad bursts(const char* name, std::int64_t replicas, double rate, Range peak, Range length_s,
                Range pause_s) {
    return {name, [=](std::uint64_t rules_left_out, std::uint64_t seed) {
                trial::Setup setup = an_hour_of(level_load, replicas);
                set_bursts(setup, sim::Random{seed}.bits(), rate, peak, length_s, pause_s);
                return run_requests(std::move(setup), rules_left_out, seed);
            }};
}

// A day on the fluid fleet. The load is a daily sine between 40% of `peak` and `peak`, times the wander.
RuleLoad daily_wave(const char* name, double peak, Wander wander, Seconds startup) {
    FluidDay day{{}, peak, wander, startup};
    for (std::size_t i = 0; i < FluidDay::rate_count; ++i) {
        const double days = static_cast<double>(i) * (FluidDay::rate_interval / FluidDay::scored);
        day.rates.push_back(0.7 - 0.3 * std::cos(2.0 * std::numbers::pi * days));
    }
    return {
        name, [day](std::uint64_t rules_left_out, std::uint64_t seed) {
            const DayScore score = run_policy(day, seed, {rules_left_out});
            return LoadScore{score.attainment, score.replicas * (FluidDay::scored / hour), score.reversals};
        }};
}

std::vector<RuleLoad> level() {
    return {requests("level", an_hour_of(level_load, 6)),
            requests("level, small", an_hour_of({constant, 3.6}, 2)),
            requests("level, disagg", an_hour_of(level_load, 3, Mode::disagg))};
}

std::vector<RuleLoad> wandering() {
    return {daily_wave("slight wander", 16.0, {0.08, Seconds{120}}, Seconds{120}),
            daily_wave("strong wander", 10.0, {0.2, Seconds{400}}, Seconds{120}),
            daily_wave("wander, slow start", 6.0, {0.15, Seconds{300}}, Seconds{300})};
}

std::vector<RuleLoad> smooth() {
    return {requests("sine", an_hour_of(sine_load, 3)),
            requests("sine, disagg", an_hour_of(sine_load, 2, Mode::disagg)),
            requests("ramp", an_hour_of({ramp, 3.0, 16.0, Seconds{900}, Seconds{1200}}, 2))};
}

std::vector<RuleLoad> abrupt() {
    trial::Setup on_and_off = an_hour_of({onoff, 0.5, 12.0, {}, Seconds{600}, Seconds{1800}}, 7);
    on_and_off.length = 2 * hour;
    return {requests("step", an_hour_of(step_load, 2)),
            requests("small step", an_hour_of({step, 8.0, 12.0, Seconds{1200}}, 5)),
            requests("on and off", on_and_off)};
}

std::vector<RuleLoad> bursty() {
    return {bursts("short bursts", 2, 1.5, {6.0, 14.0}, {15.0, 100.0}, {30.0, 300.0}),
            bursts("long bursts", 2, 2.0, {10.0, 14.0}, {150.0, 300.0}, {400.0, 900.0}),
            bursts("uneven", 4, 7.0, {8.0, 11.0}, {100.0, 400.0}, {100.0, 400.0})};
}

std::vector<RuleLoad> late_acknowledgement() {
    const auto late = [](const char* name, const sim::Load& load) {
        trial::Setup setup = an_hour_of(load, 2);
        setup.fleet.acknowledge.when = sim::Acknowledge::When::when_ready;
        return requests(name, setup);
    };
    return {late("sine, late acknowledgement", {diurnal, 3.0, 20.0, {}, Seconds{600}, Seconds{1200}}),
            late("step, late acknowledgement", step_load)};
}

std::vector<RuleLoad> lost_replicas() {
    const auto losing = [](const char* name, sim::Reclaims reclaims) {
        trial::Setup setup = an_hour_of(level_load, 5);
        setup.fleet.reclaims = reclaims;
        return requests(name, setup);
    };
    return {losing("frequent losses", {0.2, Seconds{500}}), losing("large losses", {0.4, Seconds{1000}})};
}

std::vector<RuleLoad> engines_and_routers() {
    trial::Setup cached = an_hour_of(sine_load, 3);
    cached.fleet.traffic.kv_hit_rate = 0.8;

    trial::Setup mixed = an_hour_of(level_load, 7);
    mixed.fleet.routing = sim::Routing::round_robin;
    mixed.fleet.role.decode.variants = {{}, {}, {1.6}};

    trial::Setup speculative = an_hour_of(level_load, 6);
    speculative.fleet.itl = speculative.planner.itl = Millis{70};
    speculative.fleet.role.decode.engine.speculative_nextn = 3;
    speculative.fleet.role.decode.engine.accept_length = 2.5;
    return {requests("prefix cache", cached), requests("slow replicas", mixed),
            requests("speculative decoding", speculative)};
}

std::vector<RuleLoad> limits() {
    trial::Setup clients = an_hour_of({constant, 100.0}, 2);
    clients.fleet.role.decode.engine.pass_time.affine.base = Seconds{0.02};
    clients.fleet.clients.concurrency = sim::Load{ramp, 40.0, 160.0, Seconds{400}, Seconds{120}};
    clients.length = hour / 2;

    trial::Setup limited = an_hour_of(level_load, 6);
    limited.fleet.frontend_metrics = true;
    limited.fleet.gateway.replica_limit = 8;
    return {requests("fixed concurrency", clients), requests("limit per replica", limited)};
}

}  // namespace

std::vector<LoadClass> load_classes() {
    return {{"level", level()},
            {"wandering", wandering()},
            {"smooth", smooth()},
            {"abrupt", abrupt()},
            {"bursts", bursty()},
            {"late acknowledgement", late_acknowledgement()},
            {"lost replicas", lost_replicas()},
            {"engines and routers", engines_and_routers()},
            {"limits", limits()}};
}

}  // namespace dynaplan::support
