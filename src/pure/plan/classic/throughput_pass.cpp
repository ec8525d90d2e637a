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
    : config_{c}, need_{c}, live_{c}, demand_{c}, kv_hit_rate_{forecast::make_predictor(for_hit_rate(c))} {}

void ThroughputPass::reconfigure(const PlannerConfig& c) {
    config_ = c;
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
        if (t.num_req == 0.0 && carries_lengths()) {
            demand_.add_idle();
        } else {
            demand_.add(t.num_req, t.isl, t.osl);
        }
    }
    demand_.end_warm_up();
    kv_hit_rate_->reset_idle_skip();
}

// Under `traffic_unknown: hold`, something that is not a count, or busy traffic without lengths, is no
// reading.
ThroughputPass::Verdict ThroughputPass::classify(const Reading<Traffic>& r) const {
    if (r.is_unknown()) return Verdict::unknown;
    if (r.is_idle()) return Verdict::idle;
    if (!holds_unknown()) return Verdict::take;
    const Traffic& t = r.value();
    const auto sound = [](double x) { return std::isfinite(x) && x >= 0.0; };
    if (!sound(t.num_req)) return Verdict::unknown;
    if (t.num_req == 0.0) return Verdict::idle;
    return sound(t.isl) && sound(t.osl) ? Verdict::take : Verdict::unknown;
}

void ThroughputPass::observe(const Reading<Traffic>& reading, Seconds window, bool throughput_tick) {
    const Verdict verdict = classify(reading);
    arrivals_ = verdict == Verdict::take && reading.value().num_req > 0.0;
    if (verdict == Verdict::take && reading.value().kv_hit_rate &&
        !std::isnan(*reading.value().kv_hit_rate)) {
        // With a forecast of its own the hit rate goes to its predictor; else the last one is used as it is.
        if (config_.enable_throughput_scaling && config_.policy.hit_rate == HitRate::forecast) {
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
    if (!config_.enable_throughput_scaling || !throughput_tick) return;
    unknown_ = holds_unknown() && verdict == Verdict::unknown;
    if (verdict == Verdict::take) {
        demand_.add(reading.value().num_req, reading.value().isl, reading.value().osl);
    } else if (verdict == Verdict::idle) {
        if (carries_lengths()) {
            demand_.add_idle();
        } else {
            demand_.add(0.0, 0.0, 0.0);
        }
    }
}

std::optional<double> ThroughputPass::forecast_hit_rate() {
    if (config_.policy.hit_rate != HitRate::forecast) return last_kv_hit_rate_;
    const Result<double> rate = kv_hit_rate_->predict();
    if (rate && !std::isnan(*rate)) last_kv_hit_rate_ = *rate;
    return rate ? std::optional{*rate} : std::nullopt;
}

ThroughputProposal ThroughputPass::run(const Reading<Traffic>& reading, const Moment& moment,
                                       const PerRole<RoleFacts>& roles, Diagnostics& out) {
    ThroughputProposal p;
    const Verdict verdict = classify(reading);
    if (!config_.enable_throughput_scaling) {
        if (verdict != Verdict::unknown) p.reason = Reason::disabled;
        return p;
    }
    if (verdict == Verdict::unknown) {
        if (holds_unknown()) p.reason = Reason::traffic_unknown;
        return p;
    }
    need_.observe(reading, roles.decode);
    // Capacity that is ordered now serves from the window in which it has started; until then what there is
    // has to do, and what the windows before need is not worth less.
    const auto startup =
        config_.policy.forecast_horizon == ForecastHorizon::startup ? moment.startup : std::nullopt;
    const auto next = demand_.busiest(windows_covered(config_.throughput_adjustment_interval, startup));
    if (!next) {
        p.reason = Reason::predict_failed;
        return p;
    }
    out.predicted_num_req = next->num_req;
    out.predicted_isl = next->isl;
    out.predicted_osl = next->osl;
    p.num_req = demand_.interval(next->ahead);
    const Seconds duration = reading.is_known() ? reading.value().duration : moment.window;
    if (!(duration > Seconds{0.0})) {
        p.reason = Reason::no_traffic_data;
        return p;
    }
    p.demand_rps = next->num_req / duration.count();
    out.predicted_kv_hit_rate = forecast_hit_rate();
    if (idle() && carries_lengths()) {  // known to be idle: demand is 0, whatever the forecast still says
        p.demand_rps = 0.0;
        p.decided = true;
        p.reason = decided_reason();
        for (const Role role : roles_in(config_.mode))
            p.replicas[role] = p.with_margin[role] = roles[role].minimum;
        return p;
    }
    const EngineLoad load{*next, duration, model::clamp_kv_hit_rate(out.predicted_kv_hit_rate),
                          last_accept_length_, moment.now};
    fill(load, roles, p, out);
    return p;
}

ThroughputProposal ThroughputPass::live(const Moment& moment, const PerRole<RoleFacts>& roles,
                                        Diagnostics& out) {
    ThroughputProposal p;
    if (!config_.enable_throughput_scaling || unknown_ || !live_isl_ || !live_osl_) return p;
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
    p.reason = decided_reason();
    for (const Role role : all_roles) {
        if (answer->engine_rps[role]) out.engine_rps[role] = answer->engine_rps[role];
    }
    return p;
}

void ThroughputPass::fill(const EngineLoad& load, const PerRole<RoleFacts>& roles, ThroughputProposal& p,
                          Diagnostics& out) const {
    EngineLoad more = load;
    more.traffic.num_req *= shrink_margin;
    PerRole<bool> ready{true, true};
    bool finite = true;
    for (const Role role : roles_in(config_.mode)) {
        const Need need = need_(role, load, roles[role]);
        ready[role] = need.engine_rps > 0.0;
        if (!ready[role]) continue;
        out.engine_rps[role] = need.engine_rps * roles[role].ranks;  // what a replica carries
        if (config_.mode == Mode::agg) out.engine_rps.prefill = out.engine_rps.decode;
        p.replicas[role] = need.replicas;
        p.with_margin[role] = need_(role, more, roles[role]).replicas;
        finite = finite && need.replicas.has_value();
    }
    const bool all_ready = ready.prefill && ready.decode;
    p.decided = all_ready && finite;
    p.reason = p.decided ? decided_reason() : all_ready ? Reason::input_not_finite : Reason::model_not_ready;
    if (config_.mode != Mode::disagg) return;
    for (const Role role : all_roles)
        p.reason_of[role] = ready[role] && !all_ready ? Reason::partner_not_ready : *p.reason;
}

}  // namespace dynaplan::plan
