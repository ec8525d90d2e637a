#include "plan/pipeline/tune.hpp"

#include "plan/pipeline/measure/guess.hpp"

namespace dynaplan::plan::pipeline {

namespace {

// The tuner counts replicas without a learned limit. Otherwise each trial would look like a jump of the load.
double unlimited(Replicas count, const Facts& facts) {
    return static_cast<double>(count.count()) * facts.capacity.usable_share;
}

backtest::Conditions conditions_of(const Facts& facts, bool refused, Replicas scheduled,
                                   const PlannerConfig& config) {
    const RoleTick& tick = facts.tick;
    const Demand& demand = facts.demand;
    Capacity random_arrivals = facts.capacity;
    random_arrivals.utilization.reset();
    random_arrivals.usable_share = 1.0;
    const Replicas least =
        std::max({config.minimum(tick.role), scheduled, Replicas{demand.traffic.idle ? 0 : 1}});
    backtest::Conditions c{
        .startup_s = tick.startup.count(),
        .error_budget = std::max(allowed_misses(tick.role, config), backtest::least_error_budget),
        .minimum = unlimited(least, facts),
        .headroom = ratio(random_arrivals.engines_for(demand.load) - demand.load,
                          std::sqrt(demand.load * tick.ranks)),
        .dead_band = facts.dead_band() / tick.ranks,
        .quick_replicas = tick.warm_engines / tick.ranks,
        .idle = demand.traffic.idle,
        .usual_margin = demand.usual_margin,
        .utilization = facts.capacity.utilization,
        .fixed_margin = demand.fixed_margin};
    if (const auto most = refused ? std::optional{tick.desired()} : config.maximum(tick.role))
        c.maximum = unlimited(*most, facts);
    if (config.scale_down_window > Seconds{0.0}) c.fixed_window_s = config.scale_down_window.count();
    return c;
}

// The percentile of each target has its own budget. This is the share that spends as much of the role's.
double missed_share(const Misses& misses, Role role, const PlannerConfig& config) {
    const double budgets = ratio(misses.ttft, allowed_misses(config.ttft_percentile, config)) +
                           ratio(misses.itl, allowed_misses(config.itl_percentile, config));
    return std::min(1.0, budgets * allowed_misses(role, config));
}

// Full engines see only a part of a burst. A minimum for that part would be paid for, and miss the next one.
double offered_load(const Demand& demand, double rejected) {
    if (!demand.overloaded || !(rejected > 0.0)) return demand.arrived;
    return std::max(demand.arrived, demand.served / std::max(1.0 - rejected, 1.0 / flood_factor));
}

backtest::Outcomes outcomes_of(const Facts& facts, double missed, const PlannerConfig& config) {
    Capacity whole = facts.capacity;
    whole.relief = 0.0;
    const double needed = whole.engines_for(facts.demand.load);
    const double headroom = needed - facts.demand.load / whole.usable_share;
    return {.requests = facts.work.requests,
            .missed = missed,
            .used = ratio(needed - facts.tick.ready_engines(), headroom),
            .breach = facts.breach && facts.tick.fleet.severe,
            .follows = !config.advisory && facts.tick.restraint.closed != Reason::paused};
}

}  // namespace

void tune(backtest::Tuner& tuner, const Facts& facts, const Shortfall& shortfall, Replicas scheduled,
          const PlannerConfig& config) {
    const std::optional<Misses>& misses = shortfall.curable;
    const RoleTick& tick = facts.tick;
    const Demand& demand = facts.demand;
    if (facts.work.elapsed <= 0.0 || !demand.measured || demand.held_back) return;
    backtest::Interval interval{.end = Seconds{tick.now.time_since_epoch()}.count(),
                                .seconds = facts.work.elapsed,
                                .load = offered_load(demand, shortfall.rejected) / tick.ranks,
                                .forecasts = demand.forecasts,
                                .ready = unlimited(tick.ready, facts),
                                .served = demand.served / tick.ranks,
                                .requests = facts.work.requests};
    for (double& load : interval.forecasts.loads) load /= tick.ranks;
    if (misses && tick.rules.has(Rule::calibration))
        interval.missed = missed_share(*misses, tick.role, config);
    if (tick.rules.has(Rule::relief) && !demand.capped)
        interval.outcomes = outcomes_of(facts, shortfall.missed, config);
    tuner.add(interval, conditions_of(facts, !misses, scheduled, config));
}

}  // namespace dynaplan::plan::pipeline
