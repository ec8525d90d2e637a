#include "plan/pipeline/demand.hpp"

#include <numeric>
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
    silent_ = tick.survey.engines == 0;
    carried_ = {};
    carried_.elapsed = (tick.now - tick.survey.heard_at.value_or(tick.now)).count();
}

void DemandStage::skip(double seconds) {
    // Silence is not a lack of requests. Periods keep their phase across the gap.
    bursts_.add(series_.mean(1), seconds);
    days_.add(series_.mean(1), seconds);
    blind_s_ += seconds;
    if (blind_s_ > tuning::level_window_s) series_.clear();
}

std::optional<Arrivals> DemandStage::measure(Work work, double upstream_requests, const Cost& cost,
                                             const RoleTick& tick, const PlannerConfig& config) {
    // An interval ends at its last report, because the next report stands for the time after that.
    work.add(std::exchange(carried_, {}));
    const double unreported = (tick.now - tick.survey.heard_at.value_or(tick.now)).count();
    if (tick.survey.engines > 0 && (work.reports <= 0.0 || work.elapsed - unreported < step_s_ / 2.0)) {
        carried_ = work;
        return std::nullopt;
    }
    carried_.elapsed = std::min(unreported, work.elapsed);
    work.elapsed -= carried_.elapsed;
    const bool few = static_cast<double>(tick.survey.engines + tick.survey.stuck) <
                     tuning::heard_share * tick.ready_engines();
    unheard_since_ = few && ever_measured_ ? std::optional{unheard_since_.value_or(tick.now)} : std::nullopt;
    // The interval in which reports return is incomplete.
    const bool returning = std::exchange(silent_, tick.survey.engines == 0);
    if (silent_ || returning || work.untimed > work.passes ||
        (work.passes > 0.0 ? !cost.known : tick.survey.stalled_since.has_value())) {
        skip(work.elapsed);
        return std::nullopt;
    }
    blind_s_ = 0.0;
    ever_measured_ = true;
    // Ready engines that keep silent are assumed to do the same work as the others.
    const double unheard = std::clamp(tick.ready_engines() / static_cast<double>(tick.survey.engines), 1.0,
                                      tuning::unheard_factor);
    const double coverage = std::min(unheard, std::exchange(unheard_, unheard));

    Arrivals arrivals{work};
    if (cost.known) {
        work.rejected = arrivals.work.rejected = std::min(
            work.rejected,
            ratio(tuning::rejected_max_factor * tick.ready_engines() * work.elapsed, cost.per_waiting));
        const double queued =
            cost.requests_in(work.queued_tokens, work.queued_requests) + work.rejected + upstream_requests;
        arrivals.requests = coverage * (work.requests + queued);
        arrivals.load = coverage * (cost.load(work) +
                                    (queued + tuning::running_work_share * work.running) * cost.per_waiting);
        random_swing_ = cost.random_swing();
        served_ = cost.load(work) / work.elapsed;
        detect_saturation(work, cost, tick);
        detect_level_load(work, cost, tick);
    }
    const double load =
        std::clamp(arrivals.load / work.elapsed, -tick.ready_engines(), tuning::most_replicas);
    const double kept = retained(work.elapsed, config.policy.averages_window.count(),
                                 step_s_ * static_cast<double>(series_.size()));
    requests_ = kept * requests_ + arrivals.requests;
    requests_s_ = kept * requests_s_ + work.elapsed;
    idle_s_ = work.passes > 0.0 ? 0.0 : idle_s_ + work.elapsed;
    served_all_s_ = tick.survey.held_back ? 0.0 : served_all_s_ + work.elapsed;
    const bool episode = tick.survey.held_back || (held_back_s_ > 0.0 && served_all_s_ < tuning::swing_s);
    held_back_s_ = episode ? held_back_s_ + work.elapsed : 0.0;
    bursts_.add(load, work.elapsed);
    days_.add(load, work.elapsed);
    for (std::size_t i = series_.steps_in(std::min(work.elapsed, tuning::trend_longest_s)); i > 0; --i) {
        series_.add(load);
        score_forecast(tick, config.forecast_quantile.value_or(
                                 std::min(0.5 + tick.caution * (tuning::error_quantile - 0.5), 1.0)));
    }
    if (tick.restraint.overdue > Replicas{0} && !tick.survey.breach) forget_surge(tick, config);
    return arrivals;
}

// Once the load behind an overdue order has gone, its traces in the averages and margins must not keep the
// order alive, or place it again.
void DemandStage::forget_surge(const RoleTick& tick, const PlannerConfig& config) {
    const double recent =
        std::max(served_, series_.mean(series_.steps_in(config.policy.averages_window.count())));
    const double remembered =
        std::max(series_.level() + margin_, series_.mean(series_.steps_in(tuning::level_window_s)));
    if (recent >= tuning::surge_over_share * std::min(remembered, tick.ready_engines())) return;
    series_ = LoadSeries{step_s_};
    while (static_cast<double>(series_.size()) < tuning::first_steps) series_.add(recent);
    forecasts_.clear();
    errors_.clear();
    margin_ = 0.0;
}

// Engines that run flat out without reporting a queue have one somewhere else.
void DemandStage::detect_saturation(const Work& work, const Cost& cost, const RoleTick& tick) {
    const double available =
        tuning::saturated_share * static_cast<double>(tick.survey.engines) * work.elapsed;
    const bool saturated = cost.throughput_load(work) >= available && tick.survey.backlog.most <= 0.0;
    saturated_s_ = saturated ? saturated_s_ + work.elapsed : 0.0;
    const bool hidden = tick.survey.pinned || saturated_s_ >= tuning::saturated_after_s;
    hidden_for_s_ = hidden ? horizon_s(tick) + tuning::level_window_s : hidden_for_s_ - work.elapsed;
}

// A router that admits requests by KV usage keeps that far more level than random arrivals do. Paced clients
// look the same, so this only puts the attainment in doubt, and adds no demand.
void DemandStage::detect_level_load(const Work& work, const Cost& cost, const RoleTick& tick) {
    level_for_s_ -= work.elapsed;
    const double pass = ratio(work.busy, work.passes);
    kv_in_flight_.push_back(work.kv * pass / work.elapsed);
    const std::size_t steps = series_.steps_in(tuning::level_span_s);
    keep_last(kv_in_flight_, steps);
    const double duration = cost.decode_passes * pass;
    const double in_flight = work.decodes * pass / work.elapsed;
    if (kv_in_flight_.size() < steps || tuning::level_turnovers * duration > tuning::level_span_s ||
        in_flight < tuning::pinned_least || served_ < tuning::level_min_load * tick.ready_engines() ||
        tick.survey.breach)
        return;
    const double mean =
        std::accumulate(kv_in_flight_.begin(), kv_in_flight_.end(), 0.0) / static_cast<double>(steps);
    double variance = 0.0;
    for (const double kv : kv_in_flight_)
        variance += (kv - mean) * (kv - mean) / static_cast<double>(steps - 1);
    const double random = mean * mean / in_flight * std::min(1.0, duration / step_s_);
    if (variance < tuning::level_swing_share * tuning::level_swing_share * random)
        level_for_s_ = tuning::level_span_s;
}

void DemandStage::score_forecast(const RoleTick& tick, double quantile) {
    if (series_.size() < series_.steps_in(tuning::young_s)) return;
    const std::size_t lead = series_.steps_in(std::min(horizon_s(tick), tuning::error_window_s));
    keep_last(forecasts_, lead);
    const double load = series_.mean(series_.steps_in(tuning::error_span_s));
    if (forecasts_.size() == lead) errors_.emplace_back(load - forecasts_.front(), load);
    forecasts_.push_back(expected(horizon_s(tick)));
    keep_last(errors_, series_.steps_in(tuning::error_window_s));
    // Errors are weighted by the load, because that is when requests are affected.
    std::vector<std::pair<double, double>> above;
    double allowed = 0.0;
    for (const auto& [error, weight] : errors_) {
        allowed += (1.0 - quantile) * weight;
        if (error > 0.0) above.emplace_back(error, weight);
    }
    std::ranges::sort(above, std::greater{});
    const auto at = std::ranges::find_if(above, [&](const auto& e) { return (allowed -= e.second) < 0.0; });
    margin_ = at == above.end() ? 0.0 : at->first;
}

std::optional<double> DemandStage::recurring(double seconds) const {
    return std::max(bursts_.peak_ahead(seconds), days_.peak_ahead(seconds));
}

// A known period says more than a trend. After saturation, the load rises only because the fleet has grown.
double DemandStage::extrapolated(double seconds) const {
    return bursts_.peak_ahead(0.0) || hidden_for_s_ > 0.0
               ? series_.level()
               : series_.ahead(seconds, tuning::trend_random_share * random_swing_);
}

double DemandStage::expected(double seconds) const {
    return std::max(extrapolated(seconds), recurring(seconds).value_or(0.0));
}

Demand DemandStage::run(const RoleTick& tick, const TrafficAdvice& traffic,
                        const PlannerConfig& config) const {
    Demand d;
    d.traffic = traffic;
    d.horizon = Seconds{horizon_s(tick)};
    d.unheard_since = unheard_since_;
    d.served = served_;
    d.capped = hidden_for_s_ > 0.0 || level_for_s_ > 0.0;
    d.measured = tick.survey.engines > 0 && blind_s_ <= 2.0 * step_s_ &&
                 static_cast<double>(series_.size()) >= tuning::first_steps;
    if (tick.survey.engines > 0 && idle_s_ < config.policy.averages_window.count() && series_.size() > 0)
        d.traffic.idle = false;
    if (traffic.disagrees) d.traffic.idle = false;
    if (tick.wakes_by_other_means && !silent_ && idle_s_ >= idle_time(config).count()) d.traffic.idle = true;
    if (tick.awaited && tick.standing > Replicas{0}) d.traffic.idle = false;
    if (traffic.floor) d.basis = DemandBasis::traffic;
    if (d.traffic.idle) d.basis = DemandBasis::idle;
    if (!d.measured) return d;

    d.basis = idle_s_ >= config.policy.averages_window.count() ? DemandBasis::idle : DemandBasis::measured;
    if (d.traffic.idle || idle_s_ >= idle_time(config).count()) {
        if (!recurring(0.0) && traffic.predicted_load <= tuning::negligible_load) {
            d.rps = 0.0;
            return d;  // no margin for load that has stopped
        }
    }
    d.load = series_.level();
    // Requests that are held back prove a change of level that noise would hide for a while.
    if (held_back_s_ > 0.0 && held_back_s_ < tuning::level_window_s)
        d.load = std::max(d.load, series_.mean(series_.steps_in(held_back_s_)));
    d.mean = series_.mean(series_.steps_in(tuning::noise_window_s));
    d.noise = series_.swing(d.load);
    d.swing = series_.swing(1.0);
    d.jumping = series_.jumping();
    d.rps = std::max(0.0, ratio(requests_, requests_s_)) * traffic.request_scale;
    // After a jump the errors are as large as the jump, but no evidence of a load higher than any seen.
    const double peak = std::max(bursts_.past_peak(tuning::peak_memory_s), d.load);
    const double unforeseen =
        tick.caution * std::min({1.0, d.load, d.swing / tuning::steady_swing}) *
        std::min(1.0, (tick.startup + tick.blocked).count() / tuning::unforeseen_engine_s);
    const auto with_margin = [&](double load) {
        return std::max(load + unforeseen, std::min(load + margin_, peak));
    };
    const double likely = std::max(d.load, expected(d.horizon.count()));
    d.forecast = with_margin(likely);
    if (recurring(d.horizon.count()) >= likely && likely > d.load) d.basis = DemandBasis::recurrence;
    const auto raise = [&](double load, DemandBasis basis) {
        if (load <= d.forecast) return;
        d.forecast = load;
        d.basis = basis;
    };
    raise(traffic.predicted_load - std::max(0.0, traffic.window_load - d.load), DemandBasis::predictor);
    if (tick.survey.held_back) {
        d.basis = DemandBasis::unserved;
    } else if (tick.survey.pinned || saturated_s_ >= tuning::saturated_after_s) {
        raise(tuning::saturated_growth * d.load, DemandBasis::saturation);
    }
    // An order that cannot be topped up for a while assumes that a steep rise goes on.
    const double later = d.horizon.count() + tick.blocked.count();
    const double rise = std::max(0.0, extrapolated(d.horizon.count()) - d.load);
    const double further =
        (tuning::rise_gain * rise +
         tuning::steep_rise_gain * std::max(0.0, rise - tuning::steep_rise_share * d.load)) *
        (tick.blocked / d.horizon);
    d.lasting = std::max({d.forecast, with_margin(expected(later)),
                          std::min(d.forecast + further, std::max(peak, tuning::steep_rise_most * d.load))});
    d.returning = expected(d.horizon.count() + tuning::window_least_s);
    return d;
}

void DemandStage::scale(double factor) {
    series_.scale(factor);
    bursts_.scale(factor);
    days_.scale(factor);
    for (double& load : forecasts_) load *= factor;
    for (auto& error : errors_) error.first *= factor;
    margin_ *= factor;
}

}  // namespace dynaplan::plan::pipeline
