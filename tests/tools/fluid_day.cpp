#include "tools/fluid_day.hpp"

#include <algorithm>
#include <cmath>
#include <optional>
#include <span>

#include "plan/planner.hpp"
#include "sim/scores.hpp"
#include "tools/fluid_fleet.hpp"
#include "trial/closed_loop.hpp"
#include "trial/hpa.hpp"

namespace dynaplan::support {

namespace {

constexpr Seconds run_length = FluidDay::warm_up + FluidDay::scored;
constexpr std::uint64_t wander_stream = 1;
constexpr std::uint64_t arrival_stream = 2;

constexpr std::size_t periods_in(Seconds time) { return static_cast<std::size_t>(time / FluidFleet::period); }

std::vector<double> loads_of(const FluidDay& day, std::uint64_t seed) {
    constexpr std::size_t per_rate = periods_in(FluidDay::rate_interval);
    sim::Random random = sim::Random{seed}.fork(wander_stream);
    const double scale = day.peak / std::ranges::max(day.rates);
    const double correlation = std::exp(-FluidFleet::period / day.wander.memory);
    const double innovation = day.wander.deviation * std::sqrt(1.0 - correlation * correlation);
    double log_factor = 0.0;
    std::vector<double> loads(periods_in(run_length));
    for (std::size_t i = 0; i < loads.size(); ++i) {
        log_factor = correlation * log_factor + innovation * random.normal();
        const double rate = std::lerp(day.rates.at(i / per_rate), day.rates.at(i / per_rate + 1),
                                      static_cast<double>(i % per_rate) / per_rate);
        loads[i] = scale * rate * std::exp(log_factor);
    }
    return loads;
}

FluidFleet fleet_of(const FluidDay& day, std::span<const double> loads, std::uint64_t seed) {
    return {loads, day.startup, sim::Random{seed}.fork(arrival_stream)};
}

DayScore score_of(const FluidFleet& fleet) {
    constexpr double hours = FluidDay::scored / Seconds{3600.0};
    const std::vector<FluidFleet::Step>& steps = fleet.steps();
    FluidFleet::Step sum;
    std::int64_t starts = 0;
    std::int64_t reversals = 0;
    std::int64_t last_change = 0;
    std::size_t changed_at = 0;
    for (std::size_t i = periods_in(FluidDay::warm_up); i < steps.size(); ++i) {
        sum.requests += steps[i].requests;
        sum.in_time += steps[i].in_time;
        sum.replicas += steps[i].replicas;
        const std::int64_t change = steps[i].replicas - steps[i - 1].replicas;
        if (change == 0) continue;
        starts += std::max<std::int64_t>(change, 0);
        if (change * last_change < 0 && i - changed_at < periods_in(sim::reversal_window)) ++reversals;
        last_change = change;
        changed_at = i;
    }
    DayScore score;
    score.attainment = sum.requests > 0.0 ? 100.0 * sum.in_time / sum.requests : 100.0;
    score.replicas = static_cast<double>(sum.replicas) / periods_in(FluidDay::scored);
    score.starts = static_cast<double>(starts) / hours / score.replicas;
    score.reversals = static_cast<double>(reversals) / hours;
    return score;
}

struct ObservedPlanner {
    plan::Planner planner;
    const PolicyRun& run;

    Effects step(const Event& event) {
        Effects effects = planner.step(event);
        for (const Effect& effect : effects) {
            const auto* report = std::get_if<DiagnosticsReport>(&effect.body);
            if (report != nullptr && run.on_tick) run.on_tick(effect.at, *report);
        }
        return effects;
    }
};

DayScore run_hpa(FluidFleet fleet, double utilization) {
    constexpr Seconds metric_window{60.0};
    constexpr Replicas no_maximum{1000};
    trial::Hpa hpa{{utilization, Replicas{1}, no_maximum}, fleet.target(Role::decode)};
    while (fleet.next_time()) {
        fleet.advance(nullptr);
        const std::span steps{fleet.steps()};
        if (steps.size() % periods_in(trial::Hpa::sync_period) != 0) continue;
        const auto window = steps.last(std::min(steps.size(), periods_in(metric_window)));
        double sum = 0.0;
        for (const FluidFleet::Step& step : window) sum += step.load;
        fleet.set_target(hpa.sync(sum / static_cast<double>(window.size())));
    }
    return score_of(fleet);
}

}  // namespace

DayScore run_policy(const FluidDay& day, std::uint64_t seed, const PolicyRun& run) {
    PlannerConfig config = FluidFleet::planner_config();
    config.slo_attainment = day.slo_attainment;
    config.rules_left_out = run.rules_left_out;
    const std::vector<double> loads = loads_of(day, seed);
    FluidFleet fleet = fleet_of(day, loads, seed);
    ObservedPlanner planner{plan::Planner{config}, run};
    trial::ClosedLoop loop{planner, fleet, {}};
    loop.run_until(TimePoint{} + run_length);
    DayScore score = score_of(fleet);
    score.violations = loop.violations();
    return score;
}

DayScore run_tuned_hpa(const FluidDay& day, std::uint64_t seed) {
    constexpr int bisections = 7;  // to about half a point of utilization
    const std::vector<double> loads = loads_of(day, seed);
    double low = 0.3;
    double high = 1.0;
    std::optional<DayScore> cheapest;
    DayScore last;
    for (int i = 0; i < bisections; ++i) {
        const double utilization = (low + high) / 2.0;
        last = run_hpa(fleet_of(day, loads, seed), utilization);
        const bool reached = last.attainment >= day.slo_attainment;
        (reached ? low : high) = utilization;
        if (reached && (!cheapest || last.replicas < cheapest->replicas)) cheapest = last;
    }
    return cheapest.value_or(last);
}

}  // namespace dynaplan::support
