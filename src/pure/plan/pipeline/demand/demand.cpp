#include "plan/pipeline/demand/demand.hpp"

#include <utility>

#include "backtest/tuner.hpp"
#include "plan/pipeline/measure/scales.hpp"

namespace dynaplan::plan::pipeline {

namespace {

using forecast::LoadSeries;
using forecast::plausible;

constexpr double busy_load = 0.3;  // of an engine; a jump that fills an idler one is less likely than a fault
constexpr std::size_t min_steps = 3;   // the fewest that show noise
constexpr double filling_s = 40.0;     // a few requests long
constexpr double let_in_share = 0.25;  // of a queue that has gone; the engines' count of it is this uncertain
constexpr double capacity_error = 0.025;  // of the load; it remains however exact the forecast is
constexpr double max_margin_share = 1.0;  // of the forecast; a larger rise is a jump

// Of the engines' time. The rest is jitter, and must be less than the headroom that a large fleet plans for.
double flat_out_share(double engines) {
    constexpr double most_jitter = 0.05;
    constexpr double least_headroom = 0.2;  // engines, per square root of their number
    return 1.0 - std::min(most_jitter, least_headroom / std::sqrt(engines));
}

// By how much the load is higher at the least capacity. A narrow range is that of the measurement itself, and
// the margin covers it.
double understated_share(const Cost& cost) {
    constexpr double narrow_share = 0.07;
    const double share = 1.0 / cost.least_capacity - 1.0;
    return std::clamp(2.0 * (share - narrow_share), 0.0, share);
}

// Whether the batches have grown by more than chance.
bool are_filling(const Work& work) {
    const double in_flight = ratio(work.decode_time, work.elapsed);
    return work.running > LoadSeries::clear_deviations * std::sqrt(2.0 * in_flight);
}

// What the arriving requests imply beyond the work that the engines have done, in engine-seconds.
double implied_work(const Work& work, const Cost& cost) {
    return std::max(0.0, work.requests * cost.per_request - cost.load(work));
}

// A part of the work of growing batches counts at once. Scraped engines count their requests exactly, which
// bounds it. Just after a scale-up, batches fill and drain with requests that have been counted already.
double work_to_come(const Work& work, const Cost& cost, const RoleTick& tick) {
    constexpr double varied_factor =
        1.25;  // the work of an interval differs less from what its requests imply
    const double part = running_work_share * work.running * cost.per_waiting;
    if (!cost.averaged) return part;
    if (!tick.restraint.load_growth_blocked)
        return are_filling(work) ? std::min(part, implied_work(work, cost)) : part;
    const double requests = work.requests + LoadSeries::clear_deviations * std::sqrt(work.requests + 1.0);
    return std::min(are_filling(work) ? 0.0 : part,
                    varied_factor * requests * cost.per_request - cost.load(work));
}

// A setting replaces the tuned margin with a multiple of the forecast error.
std::optional<double> fixed_gain(Role role, const PlannerConfig& config) {
    constexpr double deviation_per_error = 1.25;  // of a normal distribution, over its mean distance
    if (config.forecast_quantile)
        return deviation_per_error * normal_deviate(1.0 - *config.forecast_quantile);
    if (config.target_utilization) return forecast::usual_gain(allowed_misses(role, PlannerConfig{}));
    return std::nullopt;
}

}  // namespace

void DemandStage::restart(const Work& gap, const RoleTick& tick) {
    skip(gap.elapsed, tick);
    // Engines from a checkpoint count as reporting, but their next report does not cover the restart.
    silent_ = tick.fleet.engines == 0 || gap.reports <= 0.0;
    carried_ = {};
    if (!silent_) carried_.elapsed = (tick.now - tick.fleet.heard_at.value_or(tick.now)).count();
}

void DemandStage::skip(double seconds, const RoleTick& tick) {
    // Silence is not a lack of requests. Periods keep their phase across the gap.
    patterns_.add(series_.mean(1), level(tick), seconds);
    blind_s_ += seconds;
    if (blind_s_ <= level_window_s) return;
    series_.clear();
    error_.interrupt();
}

// An interval ends at its last report, because the next report stands for the time after that. Returns false
// if too little of it is left.
bool DemandStage::end_at_last_report(Work& work, const FleetSummary& fleet, TimePoint now) {
    work.add(std::exchange(carried_, {}));
    const double unreported = (now - fleet.heard_at.value_or(now)).count();
    if (fleet.engines > 0 && (work.reports <= 0.0 || work.elapsed - unreported < step_s_ / 2.0)) {
        carried_ = work;
        return false;
    }
    carried_.elapsed = std::min(unreported, work.elapsed);
    work.elapsed -= carried_.elapsed;
    return true;
}

std::optional<Arrivals> DemandStage::measure(Work work, double upstream_requests, const Cost& cost,
                                             const RoleTick& tick, const PlannerConfig& config) {
    const FleetSummary& fleet = tick.fleet;
    if (!end_at_last_report(work, fleet, tick.now)) return std::nullopt;
    const double engines = static_cast<double>(fleet.engines) * tick.engine_weight;
    const double heard = engines * tick.engine_level;
    const bool none = fleet.engines == 0 && tick.ready > Replicas{0};
    unheard_since_ = none && ever_measured_ ? std::optional{unheard_since_.value_or(tick.now)} : std::nullopt;
    // The interval in which reports return is incomplete.
    const bool returning = std::exchange(silent_, fleet.engines == 0);
    if (silent_ || returning || work.untimed > work.passes ||
        (work.passes > 0.0 ? !cost.known : fleet.stalled_since.has_value())) {
        skip(work.elapsed, tick);
        return std::nullopt;
    }
    blind_s_ = 0.0;
    ever_measured_ = true;

    Arrivals arrivals{work};
    if (cost.known) {
        const double queued = cost.requests_in(work.queued_tokens, work.queued_requests) + upstream_requests;
        tokens_per_s_ = (cost.kind == EngineKind::prefill ? work.tokens : work.decodes) / work.elapsed;
        busy_share_ = cost.overhead * cost.pace * work.busy / work.elapsed / engines;
        request_s_ = cost.decode_passes * ratio(work.decode_time, work.decodes);
        served_ = cost.load(work) / work.elapsed;
        double load = served_ * work.elapsed + work_to_come(work, cost, tick);
        // Clients with a fixed concurrency send faster as the fleet grows, so their rate says nothing.
        if (tick.rules.has(Rule::concurrency_sizing) && fleet.in_flight.fixed_concurrency() &&
            cost.batch > 0.0)
            load = cost.share * work.decode_time / cost.batch;
        arrivals.requests = work.requests + queued;
        arrivals.load = load + queued * cost.per_waiting;
        // Full engines hide admissions, which overprices a request. The backlog then counts by its share.
        if (fleet.breach && tick.backlog_share > 0.0) {
            const double own = load + std::min(0.0, queued - upstream_requests) * cost.per_waiting;
            arrivals.load = std::max(arrivals.load, own * (1.0 - tick.backlog_share));
        }
        // Requests that waited in front of the engines are no rise of the load when they are let in.
        const double usual = series_.mean(series_.steps_in(level_window_s));
        const double rise = arrivals.load - usual * work.elapsed;
        if (fleet.breach || rise > LoadSeries::clear_deviations * series_.swing(usual) * work.elapsed)
            arrivals.load -= std::min(rise, (1.0 + let_in_share) * tick.released * cost.per_waiting);
        const double unfilled =
            are_filling(work) ? (implied_work(work, cost) - work_to_come(work, cost, tick)) / work.elapsed
                              : 0.0;
        filling_ = std::max(unfilled, filling_ * std::exp(-work.elapsed / swing_window_s));
        if (filling_ < negligible_load) filling_ = 0.0;
        understated_ = understated_share(cost);
        random_swing_ = cost.random_swing();
        request_cost_.measure(cost.per_request, work.requests, work.elapsed);
        // Engines that run flat out without reporting a queue have one somewhere else.
        const bool flat_out =
            !fleet.hot && cost.throughput_load(work) >= flat_out_share(engines) * engines * work.elapsed;
        saturated_s_ = flat_out && fleet.backlog.most <= 0.0 ? saturated_s_ + work.elapsed : 0.0;
        if (fleet.in_flight.pinned()) saturated_s_ = std::max(saturated_s_, swing_window_s);
        hidden_for_s_ =
            saturated_s_ >= swing_window_s ? horizon_s(tick) + level_window_s : hidden_for_s_ - work.elapsed;
    }
    const double load = std::clamp(arrivals.load / work.elapsed, -tick.ready_engines(), most_replicas);
    const double kept = retained(work.elapsed, config.policy.averages_window.count(),
                                 step_s_ * static_cast<double>(series_.size()));
    requests_ = kept * requests_ + arrivals.requests + work.rejected + work.held_back;
    requests_s_ = kept * requests_s_ + work.elapsed;
    idle_s_ = work.passes > 0.0 ? 0.0 : idle_s_ + work.elapsed;
    for (std::size_t i = series_.steps_in(std::min(work.elapsed, LoadSeries::kept_s)); i > 0; --i)
        add_step(load, tick);
    if (tick.is_left_out) {
        patterns_.pass(work.elapsed);
    } else if (tick.rules.has(Rule::recurrence)) {
        patterns_.add(load, level(tick), work.elapsed);
    }
    forget_load_of_overdue_order(tick, config);
    follow_coverage(heard, tick);
    return arrivals;
}

// The level falls before an engine counts as silent, so a longer mean stands for the last load.
void DemandStage::follow_coverage(double heard, const RoleTick& tick) {
    // A replica that has just become ready needs a moment for its first report.
    if (tick.ready_engines() > std::exchange(ready_.last, tick.ready_engines())) ready_.rose_at = tick.now;
    if (tick.now - ready_.rose_at >= Seconds{swing_window_s}) ready_.settled = ready_.last;

    const double unheard = std::max(1.0, ratio(std::min(ready_.last, ready_.settled), heard));
    coverage_ = std::min(unheard, std::exchange(unheard_, unheard));
    const double load = std::max(level(tick), series_.mean(series_.steps_in(level_window_s)));
    heard_ = {load, heard};
    if (heard >= ready_.last) all_heard_ = {load, heard};
}

void DemandStage::widen(Demand& d, const RoleTick& tick) const {
    const double silent = tick.ready_engines() * (1.0 - 1.0 / coverage_);
    const double last = all_heard_.load * std::min(1.0, ratio(silent, all_heard_.engines));
    d.doubt.filling = filling_;
    d.doubt.understated = d.load * understated_;
    d.doubt.implied = d.load * (coverage_ - 1.0);
    d.doubt.unheard = std::max(d.doubt.implied, last);
    d.doubt.late = d.load * ratio(static_cast<double>(tick.restraint.may_serve.count()),
                                  static_cast<double>(tick.ready.count()));
    d.doubt.batch = {std::min(d.load, tick.batch_doubt.below), tick.batch_doubt.above};
    // The estimate may have drifted by its doubt within two windows, and a trend carries that on.
    const double rise = std::min(d.forecast - d.margin, trend(d.load, d.horizon.count(), tick)) - d.load;
    const double drift =
        std::clamp(rise, 0.0, d.doubt.batch.below * d.horizon.count() / (2.0 * level_window_s));
    for (double* load : {&d.forecast, &d.load_until_next_order}) *load -= drift;
    for (double* load : {&d.load, &d.served, &d.forecast, &d.load_until_next_order})
        *load = std::max(0.0, *load - d.doubt.batch.below);
    d.overloaded = std::max(d.served, d.load) >= full_share * tick.ready_engines();
}

void DemandStage::add_step(double load, const RoleTick& tick) {
    series_.add(load);
    if (is_held_back(tick)) return error_.interrupt();
    const double horizon = horizon_s(tick);
    const double next = forecasts(level(tick), horizon, tick)[tick.tuning.value_or(Tuning{}).forecast];
    error_.add(series_.mean(series_.steps_in(swing_window_s)), next, series_.steps_in(horizon), step_s_,
               prior_error(tick));
}

// A load that is held back or unheard has not fallen, so its return is no error and no burst.
bool DemandStage::is_held_back(const RoleTick& tick) const {
    const double usual = series_.mean(series_.steps_in(LoadSeries::kept_s));
    return (tick.unserved || coverage_ > 1.0) &&
           series_.mean(series_.steps_in(swing_window_s)) < usual * (1.0 - error_.share(prior_error(tick)));
}

// Once the load behind an overdue order has gone, its traces must not keep the order alive.
void DemandStage::forget_load_of_overdue_order(const RoleTick& tick, const PlannerConfig& config) {
    if (tick.restraint.overdue == Replicas{0} || tick.fleet.breach) return;
    const double recent =
        std::max(served_, series_.mean(series_.steps_in(config.policy.averages_window.count())));
    const double earlier = series_.mean(series_.steps_in(level_window_s));
    if (other_load_factor * recent >= std::min(earlier, tick.ready_engines())) return;
    series_.clear();
    while (series_.size() < min_steps) series_.add(recent);
    error_.interrupt();
}

// The load of clients with a fixed concurrency looks level, but their requests meet at random.
double DemandStage::swing(const RoleTick& tick) const {
    return std::max(series_.swing(1.0), tick.fleet.in_flight.fixed_concurrency() ? random_swing_ : 0.0);
}

// The swing of the load that the level takes for chance. The headroom is for that, so the margin and the
// window need not be. But a longer mean follows a real change later, so it takes an unspent error budget.
double DemandStage::chance(const RoleTick& tick) const {
    constexpr double length_factor = 1.2;  // requests also differ in their lengths
    const double whole_relief = 0.25;      // from this relief on, all of it counts
    const double relief = tick.tuning ? tick.tuning->headroom_relief.value_or(0.0) : 0.0;
    return std::min(1.0, relief / whole_relief) * randomness(tick) * length_factor * random_swing_;
}

double DemandStage::randomness(const RoleTick& tick) const {
    return std::min(1.0, ratio(swing(tick), paced_share * random_swing_));
}

// The load is assumed to drift like a random walk, unless it comes from paced clients.
double DemandStage::prior_error(const RoleTick& tick) const {
    return forecast::usual_drift(horizon_s(tick)) * randomness(tick);
}

// Forecasts also miss by the noise of random arrivals, for which the role has its headroom.
double DemandStage::error_beyond_noise(double load, const RoleTick& tick) const {
    constexpr double noise_deviations = 0.5;  // its mean distance is 0.8, but scrapes overstate the noise
    const double error = error_.share(prior_error(tick));
    const double noise = noise_deviations * ratio(std::min(swing(tick), random_swing_), std::sqrt(load));
    return std::sqrt(std::max(0.0, error * error - noise * noise));
}

// After a trial, the load rises only because the fleet has grown.
double DemandStage::trend(double level, double seconds, const RoleTick& tick) const {
    if (tick.uncovering || !tick.rules.has(Rule::trend)) return level;
    return std::clamp(series_.ahead(seconds, chance(tick)), level, plausible(level));
}

forecast::Forecasts DemandStage::forecasts(double level, double seconds, const RoleTick& tick) const {
    return patterns_.forecasts(level, trend(level, seconds, tick), seconds);
}

Demand DemandStage::run(const RoleTick& tick, const TrafficAdvice& traffic,
                        const PlannerConfig& config) const {
    Demand d;
    d.traffic = traffic;
    d.horizon = Seconds{horizon_s(tick)};
    d.unheard_since = unheard_since_;
    d.served = served_;
    d.busy = ratio(heard_.load, heard_.engines) >= busy_load;
    d.last_heard = heard_.load;
    d.tokens_per_s = tokens_per_s_;
    d.busy_share = busy_share_;
    d.request_s = request_s_;
    d.saturated = saturated_s_ >= swing_window_s;
    d.capped = hidden_for_s_ > 0.0 || (tick.fleet.in_flight.level() && !tick.fleet.breach &&
                                       !tick.fleet.hot && 2.0 * served_ >= tick.ready_engines());
    d.measured = tick.fleet.engines > 0 && blind_s_ <= 2.0 * step_s_ && series_.size() >= min_steps;
    const bool resting = idle_s_ >= config.policy.averages_window.count();
    const bool stopped = idle_s_ >= idle_time(config).count();
    if (traffic.disagrees || (tick.fleet.engines > 0 && !resting && series_.size() > 0))
        d.traffic.idle = false;
    if (tick.wakes_by_other_means && !silent_ && stopped) d.traffic.idle = true;
    if (tick.awaited && tick.counted_replicas > Replicas{0}) d.traffic.idle = false;
    if (traffic.floor) d.basis = DemandBasis::traffic;
    if (d.traffic.idle) d.basis = DemandBasis::idle;
    d.usual_margin = forecast::usual_gain(allowed_misses(tick.role, config)) * prior_error(tick);
    d.tuning = tick.tuning.value_or(backtest::usual_tuning(d.usual_margin, tick.startup.count()));
    if (!d.measured) return d;

    d.filling = step_s_ * static_cast<double>(series_.size()) < filling_s;
    d.overloaded = served_ >= full_share * tick.ready_engines();
    d.basis = resting || d.traffic.idle ? DemandBasis::idle : DemandBasis::measured;
    if (tick.unserved || tick.gateway_silent_since) d.hidden_load = series_.highest();
    // A minimum of 0 says that the first requests after a pause may wait.
    if ((!d.traffic.idle || config.minimum(tick.role) > Replicas{0}) && tick.rules.has(Rule::tuned_minimum))
        d.minimum = d.tuning.minimum;
    d.arrived = series_.mean(1);
    d.held_back = is_held_back(tick);
    d.forecasts = forecasts(level(tick), d.horizon.count(), tick);
    d.last_week = patterns_.calendar.peak(forecast::Calendar::week_days, d.horizon.count()).value_or(0.0);
    const bool expects_more = d.forecasts[d.tuning.forecast] > level(tick) + negligible_load ||
                              patterns_.recurring(0.0) || traffic.predicted_load > negligible_load;
    if ((d.traffic.idle || stopped) && !expects_more) {
        d.rps = 0.0;
        return d;
    }
    d.load = level(tick);

    d.swing = swing(tick);
    d.level_swing = d.swing * std::sqrt(LoadSeries::shortest_level_s / series_.level_s(chance(tick)));
    d.rps = std::max(0.0, ratio(requests_, requests_s_)) * traffic.request_scale;
    d.error = std::max(error_beyond_noise(d.load, tick), capacity_error * randomness(tick));
    if (const auto gain = fixed_gain(tick.role, config))
        d.fixed_margin = std::min(*gain * d.error, max_margin_share);
    plan_ahead(d, tick);
    widen(d, tick);
    return d;
}

// Sets the forecast with its margin.
void DemandStage::plan_ahead(Demand& d, const RoleTick& tick) const {
    const double horizon = d.horizon.count();
    const double later = horizon + tick.blocked.count();
    const double likely = d.forecasts[d.tuning.forecast];
    const bool recurs =
        likely > d.load && (patterns_.recurring(horizon) >= likely || likely > trend(d.load, horizon, tick));
    // A role that has to order anyway gets its whole margin.
    const double measured_s = step_s_ * static_cast<double>(series_.size());
    const double settled = d.load > tick.ready_engines() ? 1.0 : std::min(1.0, measured_s / level_window_s);
    const double share = tick.rules.part(Rule::margin, settled * d.fixed_margin.value_or(d.tuning.margin));
    // A trend and its margin together stay plausible.
    const double known = recurs ? likely : d.load;
    d.margin = std::min(likely * share, std::max(plausible(d.load), known * (1.0 + share)) - likely);
    d.forecast = likely + d.margin;
    if (recurs) d.basis = DemandBasis::recurrence;
    const double predicted = d.traffic.predicted_load - std::max(0.0, d.traffic.window_load - d.load);
    if (predicted > d.forecast) {
        d.forecast = predicted;
        d.margin = 0.0;
        d.basis = DemandBasis::predictor;
    }
    // An order that cannot be topped up for a while assumes that a rise goes on at its relative pace.
    const double risen =
        recurs || patterns_.recurring(0.0)
            ? forecasts(d.load, later, tick)[d.tuning.forecast]
            : std::min(d.load * std::pow(ratio(likely, d.load, 1.0), later / horizon), plausible(d.load));
    d.load_until_next_order = std::max(risen, d.forecast);
}

void DemandStage::scale(double factor) {
    if (factor == 1.0) return;
    series_.scale(factor);
    patterns_.scale(factor);
    error_.scale(factor);
    last_load_.scale(factor);
    request_cost_.scale(factor);
    all_heard_.load *= factor;
    heard_.load *= factor;
    filling_ *= factor;
}

}  // namespace dynaplan::plan::pipeline
