#include "plan/classic/throughput_pass.hpp"

#include <algorithm>
#include <cmath>

#include "model/estimate.hpp"
#include "plan/demand/forecast_span.hpp"

namespace dynaplan::plan {

namespace {

// Demand for shrinking, times the forecast. Counts of a window, mean lengths and the fitted line each move by
// a few percent from window to window under constant load.
constexpr double shrink_margin = 1.1;

// The hit rate has no studies: it moves slowly, and its forecast is the reference's habit only.
PlannerConfig for_hit_rate(PlannerConfig c) {
    if (c.load_predictor == LoadPredictor::choose) c.load_predictor = LoadPredictor::kalman;
    c.policy.forecast_study = ForecastStudy::when_asked;
    return c;
}

}  // namespace

ThroughputPass::ThroughputPass(const PlannerConfig& c)
    : mode_{c.mode},
      enabled_{c.enable_throughput_scaling},
      sets_floor_{c.enable_load_scaling},
      carries_lengths_{c.policy.traffic_idle == TrafficIdle::carry_lengths},
      forecasts_hit_rate_{c.policy.hit_rate == HitRate::forecast},
      classify_{c.policy.traffic_unknown == TrafficUnknown::hold ? classify_strict : classify_reference},
      interval_{c.throughput_adjustment_interval},
      covers_startup_{c.policy.forecast_horizon == ForecastHorizon::startup},
      idle_after_{static_cast<double>(c.policy.idle_windows) * c.throughput_adjustment_interval},
      hold_unknown_{c.policy.traffic_unknown == TrafficUnknown::hold},
      need_{c},
      live_{c},
      demand_{c},
      kv_hit_rate_{forecast::make_predictor(for_hit_rate(c))} {}

void ThroughputPass::reconfigure(const PlannerConfig& c) {
    need_.reconfigure(c);
    live_.reconfigure(c);
}

void ThroughputPass::reset_forecasts(const PlannerConfig& c) {
    demand_ = DemandForecast{c};
    kv_hit_rate_ = forecast::make_predictor(for_hit_rate(c));
}

void ThroughputPass::warm(std::span<const Traffic> observations) {
    for (const Traffic& t : observations) {
        need_.take_lengths(t);
        if (t.num_req == 0.0 && carries_lengths_) {
            demand_.add_idle();
        } else {
            demand_.add(t.num_req, t.isl, t.osl);
        }
    }
    demand_.end_warm_up();
    kv_hit_rate_->reset_idle_skip();
}

ThroughputPass::Verdict ThroughputPass::classify_reference(const Reading<Traffic>& r) {
    if (r.is_unknown()) return Verdict::unknown;
    return r.is_idle() ? Verdict::idle : Verdict::take;
}

// Something that is not a count, or busy traffic without lengths, is no reading.
ThroughputPass::Verdict ThroughputPass::classify_strict(const Reading<Traffic>& r) {
    if (r.is_unknown()) return Verdict::unknown;
    if (r.is_idle()) return Verdict::idle;
    const Traffic& t = r.value();
    const auto sound = [](double x) { return std::isfinite(x) && x >= 0.0; };
    if (!sound(t.num_req)) return Verdict::unknown;
    if (t.num_req == 0.0) return Verdict::idle;
    return sound(t.isl) && sound(t.osl) ? Verdict::take : Verdict::unknown;
}

void ThroughputPass::observe(const Reading<Traffic>& reading, Seconds window, bool throughput_tick) {
    const Verdict verdict = classify_(reading);
    arrivals_ = verdict == Verdict::take && reading.value().num_req > 0.0;
    if (verdict == Verdict::take && reading.value().kv_hit_rate &&
        !std::isnan(*reading.value().kv_hit_rate)) {
        // With a forecast of its own the hit rate goes to its predictor; else the last one is used as it is.
        if (enabled_ && forecasts_hit_rate_) {
            kv_hit_rate_->add(*reading.value().kv_hit_rate);
        } else {
            last_kv_hit_rate_ = reading.value().kv_hit_rate;
        }
    }
    if (verdict == Verdict::take && reading.value().accept_length)
        last_accept_length_ = reading.value().accept_length;
    idle_time_ = verdict == Verdict::idle ? idle_time_ + window : Seconds{0.0};
    last_isl_.reset();
    last_osl_.reset();
    if (verdict == Verdict::take && reading.value().isl > 0.0) last_isl_ = reading.value().isl;
    if (verdict == Verdict::take && reading.value().osl > 0.0) last_osl_ = reading.value().osl;
    if (verdict != Verdict::idle) {
        live_isl_ = last_isl_;
        live_osl_ = last_osl_;
    }
    if (!enabled_ || !throughput_tick) return;
    unknown_ = hold_unknown_ && verdict == Verdict::unknown;
    if (verdict == Verdict::take) {
        demand_.add(reading.value().num_req, reading.value().isl, reading.value().osl);
    } else if (verdict == Verdict::idle) {
        if (carries_lengths_) {
            demand_.add_idle();
        } else {
            demand_.add(0.0, 0.0, 0.0);
        }
    }
}

// Capacity that is ordered now serves from the window in which it has started; until then what there is has
// to do, and what the windows before need is not worth less.
std::optional<ThroughputPass::Forecast> ThroughputPass::forecast(std::optional<Seconds> startup,
                                                                 Diagnostics& out) {
    if (!covers_startup_) startup.reset();
    const std::optional<Forecast> next = demand_.busiest(windows_covered(interval_, startup));
    if (!next) return std::nullopt;
    out.predicted_num_req = next->num_req;
    out.predicted_isl = next->isl;
    out.predicted_osl = next->osl;
    return next;
}

void ThroughputPass::forecast_hit_rate(Diagnostics& out) {
    forecast_kv_hit_rate_ = last_kv_hit_rate_;
    if (forecasts_hit_rate_) {
        const Result<double> rate = kv_hit_rate_->predict();
        forecast_kv_hit_rate_ = rate ? std::optional{*rate} : std::nullopt;
        if (rate && !std::isnan(*rate)) last_kv_hit_rate_ = *rate;
    }
    out.predicted_kv_hit_rate = forecast_kv_hit_rate_;
}

ThroughputProposal ThroughputPass::run(const Reading<Traffic>& reading, const Moment& moment,
                                       const PerRole<RoleFacts>& roles, Diagnostics& out) {
    ThroughputProposal p;
    const Verdict verdict = classify_(reading);
    if (!enabled_) {
        if (verdict != Verdict::unknown) p.reason = Reason::disabled;
        return p;
    }
    if (verdict == Verdict::unknown) {
        if (hold_unknown_) p.reason = Reason::traffic_unknown;
        return p;
    }
    need_.observe(reading, roles.decode);
    const std::optional<Forecast> next = forecast(moment.startup, out);
    if (!next) {
        p.reason = Reason::predict_failed;
        return p;
    }
    p.num_req = demand_.interval(next->ahead);
    const Seconds duration = reading.is_known() ? reading.value().duration : moment.window;
    if (!(duration > Seconds{0.0})) {
        p.reason = Reason::no_traffic_data;
        return p;
    }
    p.demand_rps = next->num_req / duration.count();
    forecast_hit_rate(out);
    if (idle() && carries_lengths_) {  // known to be idle: demand is 0, whatever the forecast still says
        p.demand_rps = 0.0;
        p.decided = true;
        p.reason = sets_floor_ ? Reason::set_lower_bound : Reason::scale;
        for (const Role role : roles_in(mode_)) p.replicas[role] = p.with_margin[role] = roles[role].minimum;
        return p;
    }
    const EngineLoad load{*next, duration, model::clamp_kv_hit_rate(forecast_kv_hit_rate_),
                          last_accept_length_, moment.now};
    if (mode_ == Mode::disagg) {
        fill_pair(load, roles, p, out);
    } else {
        fill_single(entry_role(mode_), load, roles, p, out);
    }
    return p;
}

ThroughputProposal ThroughputPass::live(const Moment& moment, const PerRole<RoleFacts>& roles,
                                        Diagnostics& out) {
    ThroughputProposal p;
    if (!enabled_ || unknown_ || !live_isl_ || !live_osl_) return p;
    const EngineLoad load{{0.0, *live_isl_, *live_osl_, 1},
                          moment.window,
                          model::clamp_kv_hit_rate(last_kv_hit_rate_),
                          last_accept_length_,
                          moment.now};
    const std::optional<LiveNeed::Answer> answer =
        live_(need_, load, moment.startup.value_or(Seconds{0.0}), roles);
    if (!answer) return p;
    p.decided = p.live = true;
    p.replicas = answer->replicas;
    p.with_margin = answer->with_margin;
    p.demand_rps = answer->demand_rps;
    p.fallen = answer->fallen;
    p.reason = sets_floor_ ? Reason::set_lower_bound : Reason::scale;
    for (const Role role : all_roles) {
        if (answer->engine_rps[role]) out.engine_rps[role] = answer->engine_rps[role];
    }
    return p;
}

Need ThroughputPass::ask(Role role, const EngineLoad& load, const PerRole<RoleFacts>& roles,
                         ThroughputProposal& p, Diagnostics& out) const {
    const Need need = need_(role, load, roles[role]);
    if (!(need.engine_rps > 0.0)) return need;
    out.engine_rps[role] = need.engine_rps * roles[role].ranks;  // what a replica carries
    p.replicas[role] = need.replicas;
    EngineLoad more = load;
    more.traffic.num_req *= shrink_margin;
    p.with_margin[role] = need_(role, more, roles[role]).replicas;
    return need;
}

void ThroughputPass::fill_single(Role role, const EngineLoad& load, const PerRole<RoleFacts>& roles,
                                 ThroughputProposal& p, Diagnostics& out) const {
    const double rps = ask(role, load, roles, p, out).engine_rps;
    if (!(rps > 0.0)) {
        p.reason = Reason::model_not_ready;
        return;
    }
    if (mode_ == Mode::agg) out.engine_rps.prefill = out.engine_rps.decode;
    p.decided = p.replicas[role].has_value();
    p.reason = !p.decided ? Reason::input_not_finite : sets_floor_ ? Reason::set_lower_bound : Reason::scale;
}

void ThroughputPass::fill_pair(const EngineLoad& load, const PerRole<RoleFacts>& roles, ThroughputProposal& p,
                               Diagnostics& out) const {
    PerRole<bool> ready;
    bool finite = true;
    for (const Role role : all_roles) {
        ready[role] = ask(role, load, roles, p, out).engine_rps > 0.0;
        if (ready[role]) finite = finite && p.replicas[role].has_value();
    }
    if (!ready.prefill || !ready.decode) {
        p.reason = Reason::model_not_ready;
        for (const Role role : all_roles) {
            p.reason_of[role] = ready[role] ? Reason::partner_not_ready : Reason::model_not_ready;
        }
        return;
    }
    p.decided = finite;
    p.reason = !finite ? Reason::input_not_finite : sets_floor_ ? Reason::set_lower_bound : Reason::scale;
    p.reason_of = {p.reason, p.reason};
}

}  // namespace dynaplan::plan
