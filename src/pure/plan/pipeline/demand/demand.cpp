#include "plan/pipeline/demand/demand.hpp"

#include <utility>

namespace dynaplan::plan::pipeline {

namespace {

template <class T>
void keep_last(std::vector<T>& values, std::size_t count) {
    if (values.size() > count)
        values.erase(values.begin(), values.end() - static_cast<std::ptrdiff_t>(count));
}

}  // namespace

void DemandStage::restart(Seconds gap, const RoleTick& tick) {
    skip(gap.count());
    silent_ = tick.fleet.engines == 0;
    carried_ = {};
    carried_.elapsed = (tick.now - tick.fleet.heard_at.value_or(tick.now)).count();
}

void DemandStage::skip(double seconds) {
    // Silence is not a lack of requests. Periods keep their phase across the gap.
    bursts_.add(series_.mean(1), seconds);
    days_.add(series_.mean(1), seconds);
    blind_s_ += seconds;
    if (blind_s_ > tuning::level_s) series_.clear();
}

std::optional<Arrivals> DemandStage::measure(Work work, double upstream_requests, const Cost& cost,
                                             const RoleTick& tick, const PlannerConfig& config) {
    const FleetSummary& fleet = tick.fleet;
    // An interval ends at its last report, because the next report stands for the time after that.
    work.add(std::exchange(carried_, {}));
    const double unreported = (tick.now - fleet.heard_at.value_or(tick.now)).count();
    if (fleet.engines > 0 && (work.reports <= 0.0 || work.elapsed - unreported < step_s_ / 2.0)) {
        carried_ = work;
        return std::nullopt;
    }
    carried_.elapsed = std::min(unreported, work.elapsed);
    work.elapsed -= carried_.elapsed;
    const auto engines = static_cast<double>(fleet.engines);
    const bool few = engines + static_cast<double>(fleet.stuck) < tuning::heard_share * tick.ready_engines();
    unheard_since_ = few && ever_measured_ ? std::optional{unheard_since_.value_or(tick.now)} : std::nullopt;
    // The interval in which reports return is incomplete.
    const bool returning = std::exchange(silent_, fleet.engines == 0);
    if (silent_ || returning || work.untimed > work.passes ||
        (work.passes > 0.0 ? !cost.known : fleet.stalled_since.has_value())) {
        skip(work.elapsed);
        return std::nullopt;
    }
    blind_s_ = 0.0;
    ever_measured_ = true;
    // Ready engines that keep silent are assumed to do the same work as the others.
    const double unheard = std::clamp(tick.ready_engines() / engines, 1.0, tuning::max_guess_factor);
    const double coverage = std::min(unheard, std::exchange(unheard_, unheard));

    Arrivals arrivals{work};
    if (cost.known) {
        work.rejected = arrivals.work.rejected =
            std::min(work.rejected,
                     ratio(tuning::max_surge_factor * tick.ready_engines() * work.elapsed, cost.per_waiting));
        const double queued =
            cost.requests_in(work.queued_tokens, work.queued_requests) + work.rejected + upstream_requests;
        served_ = cost.load(work) / work.elapsed;
        double load = served_ * work.elapsed + tuning::running_work_share * work.running * cost.per_waiting;
        // Clients with a fixed concurrency send faster as the fleet grows, so their rate says nothing.
        if (fleet.in_flight.fixed_concurrency() && cost.batch > 0.0)
            load = cost.share * work.decode_time / cost.batch;
        arrivals.requests = coverage * (work.requests + queued);
        arrivals.load = coverage * (load + queued * cost.per_waiting);
        random_swing_ = cost.random_swing();
        // Engines that run flat out without reporting a queue have one somewhere else.
        const bool flat_out =
            !fleet.hot && cost.throughput_load(work) >= tuning::near_share * engines * work.elapsed;
        saturated_s_ = flat_out && fleet.backlog.most <= 0.0 ? saturated_s_ + work.elapsed : 0.0;
        if (fleet.in_flight.pinned()) saturated_s_ = std::max(saturated_s_, tuning::persist_s);
        hidden_for_s_ = saturated_s_ >= tuning::persist_s ? horizon_s(tick) + tuning::level_s
                                                          : hidden_for_s_ - work.elapsed;
    }
    const double load =
        std::clamp(arrivals.load / work.elapsed, -tick.ready_engines(), tuning::most_replicas);
    const double kept = retained(work.elapsed, config.policy.averages_window.count(),
                                 step_s_ * static_cast<double>(series_.size()));
    requests_ = kept * requests_ + arrivals.requests;
    requests_s_ = kept * requests_s_ + work.elapsed;
    idle_s_ = work.passes > 0.0 ? 0.0 : idle_s_ + work.elapsed;
    const bool behind = fleet.held_back || fleet.breach;
    served_all_s_ = behind ? 0.0 : served_all_s_ + work.elapsed;
    behind_s_ =
        behind || (behind_s_ > 0.0 && served_all_s_ < tuning::persist_s) ? behind_s_ + work.elapsed : 0.0;
    bursts_.add(load, work.elapsed);
    days_.add(load, work.elapsed);
    for (std::size_t i = series_.steps_in(std::min(work.elapsed, tuning::trend_s)); i > 0; --i) {
        series_.add(load);
        score_forecast(tick, config);
    }
    // Once the load behind an overdue order has gone, its traces must not keep the order alive.
    const double recent =
        std::max(served_, series_.mean(series_.steps_in(config.policy.averages_window.count())));
    if (tick.restraint.overdue > Replicas{0} && !fleet.breach &&
        tuning::far_factor * recent <
            std::min(std::max(peak_, series_.mean(series_.steps_in(tuning::level_s))),
                     tick.ready_engines())) {
        series_.clear();
        while (static_cast<double>(series_.size()) < tuning::min_readings) series_.add(recent);
        forecasts_.clear();
        errors_.clear();
        rise_ = peak_ = behind_s_ = 0.0;
    }
    // Losses are covered for about as long as one more of them would exhaust the error budget, and the next
    // one may be larger.
    const double lost =
        ratio(static_cast<double>(tick.restraint.lost.count()) * tick.ranks, tick.ready_engines());
    const double covered_s = std::min(horizon_s(tick) / allowed_misses(tick.role, config) / 2.0,
                                      tuning::limit_memory_factor * tuning::memory_s);
    loss_ = std::max(loss_ * std::exp(-work.elapsed / covered_s), tuning::far_factor * std::min(lost, 0.5));
    return arrivals;
}

void DemandStage::score_forecast(const RoleTick& tick, const PlannerConfig& config) {
    if (series_.size() < series_.steps_in(tuning::level_s / 2.0)) return;
    const std::size_t lead = series_.steps_in(std::min(horizon_s(tick), tuning::error_window_s));
    const std::size_t window = series_.steps_in(tuning::error_window_s);
    keep_last(forecasts_, lead);
    double load = series_.mean(series_.steps_in(tuning::persist_s));
    // Clients retry when a shortage lasts, so a further rise says nothing about their demand.
    if (behind_s_ > tuning::far_factor * tuning::persist_s && !errors_.empty())
        load = std::min(load, errors_.back().second);
    if (forecasts_.size() == lead) errors_.emplace_back(load - forecasts_.front(), load);
    forecasts_.push_back(expected(horizon_s(tick)));
    keep_last(errors_, window);
    // Errors are weighted by the load, because that is when requests are affected. The part of the window
    // that has not been seen yet counts as free of errors.
    const double tail = 1.0 - config.forecast_quantile.value_or(
                                  std::min(0.5 + tick.caution * (tuning::error_quantile - 0.5), 1.0));
    double total = 0.0;
    std::vector<std::pair<double, double>> rises;
    peak_ = 0.0;
    for (const auto& [error, actual] : errors_) {
        const double forecast = actual - error;
        const double rise = std::min(ratio(error, forecast, HUGE_VAL), tuning::max_surge_factor);
        const double weight = std::min(actual, (1.0 + rise) * forecast);
        total += weight;
        peak_ = std::max(peak_, actual);
        if (error > 0.0) rises.emplace_back(rise, weight);
    }
    const double seen = static_cast<double>(errors_.size());
    double allowed =
        tail * (total + std::max(series_.level(), ratio(total, seen)) * (static_cast<double>(window) - seen));
    std::ranges::sort(rises, std::greater{});
    const auto at = std::ranges::find_if(rises, [&](const auto& e) { return (allowed -= e.second) < 0.0; });
    rise_ = at == rises.end() ? 0.0 : at->first;
}

// The load of clients with a fixed concurrency looks level, but their requests meet at random.
double DemandStage::swing(const RoleTick& tick) const {
    return std::max(series_.swing(1.0), tick.fleet.in_flight.fixed_concurrency() ? random_swing_ : 0.0);
}

// Past errors are no evidence of a load higher than any seen. Beyond that, the load is assumed to drift like
// a random walk, unless it comes from paced clients.
double DemandStage::with_margin(double load, const RoleTick& tick) const {
    const double drift = tuning::drift_share * std::sqrt(horizon_s(tick) / tuning::level_s) *
                         std::min(1.0, ratio(swing(tick), tuning::paced_share * random_swing_));
    const double risen =
        std::max(load * (1.0 + std::min(tick.caution * tick.gain * drift, tuning::far_factor - 1.0)),
                 std::min(load * (1.0 + rise_), peak_));
    return risen * (1.0 + tick.caution * loss_);
}

std::optional<double> DemandStage::recurring(double seconds) const {
    return std::max(bursts_.peak_ahead(seconds), days_.peak_ahead(seconds));
}

// A known period says more than a trend. After saturation, the load rises only because the fleet has grown.
double DemandStage::expected(double seconds) const {
    const double level = series_.level();
    const double trend = bursts_.peak_ahead(0.0) || hidden_for_s_ > 0.0 ? level : series_.ahead(seconds);
    return std::max(std::min(trend, plausible(level)), recurring(seconds).value_or(0.0));
}

// Bounds every extrapolation. Retries, and batches that fill slowly after a jump, look like a steep trend.
double DemandStage::plausible(double load) const {
    return std::max(
        {peak_, tuning::far_factor * load, std::min(tuning::max_surge_factor * load, load + tuning::few)});
}

Demand DemandStage::run(const RoleTick& tick, const TrafficAdvice& traffic,
                        const PlannerConfig& config) const {
    Demand d;
    d.traffic = traffic;
    d.horizon = Seconds{horizon_s(tick)};
    d.unheard_since = unheard_since_;
    d.served = served_;
    d.capped = hidden_for_s_ > 0.0 || (tick.fleet.in_flight.level() && !tick.fleet.breach &&
                                       !tick.fleet.hot && 2.0 * served_ >= tick.ready_engines());
    d.measured = tick.fleet.engines > 0 && blind_s_ <= 2.0 * step_s_ &&
                 static_cast<double>(series_.size()) >= tuning::min_readings;
    const bool resting = idle_s_ >= config.policy.averages_window.count();
    const bool stopped = idle_s_ >= idle_time(config).count();
    if (traffic.disagrees || (tick.fleet.engines > 0 && !resting && series_.size() > 0))
        d.traffic.idle = false;
    if (tick.wakes_by_other_means && !silent_ && stopped) d.traffic.idle = true;
    if (tick.awaited && tick.counted_replicas > Replicas{0}) d.traffic.idle = false;
    if (traffic.floor) d.basis = DemandBasis::traffic;
    if (d.traffic.idle) d.basis = DemandBasis::idle;
    if (!d.measured) return d;

    d.basis = resting || d.traffic.idle ? DemandBasis::idle : DemandBasis::measured;
    if ((d.traffic.idle || stopped) && !recurring(0.0) && traffic.predicted_load <= tuning::negligible_load) {
        d.rps = 0.0;
        return d;
    }
    d.load = series_.level();
    // A shortage proves a change of level that noise would hide for a while.
    if (behind_s_ > 0.0 && behind_s_ < tuning::level_s) {
        const double span =
            tick.fleet.held_back ? behind_s_ : std::max(behind_s_, tuning::min_readings * step_s_);
        d.load = std::max(d.load, series_.mean(series_.steps_in(span)));
    }
    d.mean = series_.mean(series_.steps_in(tuning::memory_s));
    d.swing = swing(tick);
    d.jumping = series_.jumping();
    d.rps = std::max(0.0, ratio(requests_, requests_s_)) * traffic.request_scale;
    const double horizon = d.horizon.count();
    const double later = horizon + tick.blocked.count();
    const double likely = std::max(d.load, expected(horizon));
    const double most = std::max(plausible(d.load), recurring(later).value_or(0.0));
    d.forecast =
        std::min(with_margin(likely, tick),
                 std::max(most, with_margin(std::max(d.load, recurring(horizon).value_or(0.0)), tick)));
    d.margin = std::max(0.0, d.forecast - likely);
    if (recurring(horizon) >= likely && likely > d.load) d.basis = DemandBasis::recurrence;
    // An order that cannot be topped up for a while assumes that a rise goes on at its relative pace.
    const double risen =
        recurring(0.0) ? expected(later) : d.load * std::pow(ratio(likely, d.load, 1.0), later / horizon);
    d.load_until_next_order = std::min(risen, most);
    const auto raise = [&](double load, DemandBasis basis) {
        if (load <= d.forecast) return;
        d.forecast = load;
        d.margin = 0.0;
        d.basis = basis;
    };
    raise(traffic.predicted_load - std::max(0.0, traffic.window_load - d.load), DemandBasis::predictor);
    if (tick.fleet.held_back) {
        d.basis = DemandBasis::unserved;
    } else if (saturated_s_ >= tuning::persist_s) {
        raise(tuning::far_factor * d.load, DemandBasis::saturation);
    }
    d.load_until_next_order = std::max(d.load_until_next_order, d.forecast);
    return d;
}

void DemandStage::scale(double factor) {
    if (factor == 1.0) return;
    series_.scale(factor);
    bursts_.scale(factor);
    days_.scale(factor);
    for (double& load : forecasts_) load *= factor;
    for (auto& error : errors_) error = {error.first * factor, error.second * factor};
    peak_ *= factor;
}

}  // namespace dynaplan::plan::pipeline
