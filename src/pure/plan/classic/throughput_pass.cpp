#include "plan/classic/throughput_pass.hpp"

#include <algorithm>
#include <cmath>

#include "model/estimate.hpp"

namespace dynaplan::plan {

namespace {

// The hit rate has no studies: it moves slowly, and its forecast is the reference's habit only.
PlannerConfig for_hit_rate(PlannerConfig c) {
    c.policy.forecast_study = ForecastStudy::when_asked;
    return c;
}

}  // namespace

ThroughputPass::ThroughputPass(const PlannerConfig& c)
    : config_{c}, need_{c}, demand_{c}, kv_hit_rate_{forecast::make_predictor(for_hit_rate(c))} {}

void ThroughputPass::reconfigure(const PlannerConfig& c) {
    config_ = c;
    need_.reconfigure(c);
}

void ThroughputPass::reset_forecasts(const PlannerConfig& c) {
    demand_ = DemandForecast{c};
    kv_hit_rate_ = forecast::make_predictor(for_hit_rate(c));
}

// Beside the mix, a Kalman filter forecast the hit rate.
void ThroughputPass::expect_stored_mix() {
    demand_.expect_stored_mix(config_);
    PlannerConfig stored = config_;
    stored.load_predictor = LoadPredictor::kalman;
    stored_hit_rate_ = forecast::make_predictor(stored);
}

void ThroughputPass::warm(std::span<const Traffic> observations) {
    for (const Traffic& t : observations) {
        if (t.num_req == 0.0 && !config_.follows_dynamo()) {
            demand_.add_idle();
        } else {
            demand_.add(t.num_req, t.isl, t.osl);
        }
    }
    demand_.end_warm_up();
    kv_hit_rate_->reset_idle_skip();
}

// Under the default preset, something that is not a count, or busy traffic without lengths, is no
// reading.
ThroughputPass::Verdict ThroughputPass::classify(const Reading<Traffic>& r) const {
    if (r.is_unknown()) return Verdict::unknown;
    if (r.is_idle()) return Verdict::idle;
    if (config_.follows_dynamo()) return Verdict::take;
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
        if (config_.enable_throughput_scaling) {
            kv_hit_rate_->add(*reading.value().kv_hit_rate);
        } else {
            last_kv_hit_rate_ = reading.value().kv_hit_rate;
        }
    }
    if (verdict == Verdict::take && reading.value().accept_length)
        last_accept_length_ = reading.value().accept_length;
    idle_time_ = verdict == Verdict::idle ? idle_time_ + window : Seconds{0.0};
    if (!config_.enable_throughput_scaling || !throughput_tick) return;
    if (verdict == Verdict::take) {
        demand_.add(reading.value().num_req, reading.value().isl, reading.value().osl);
    } else if (verdict == Verdict::idle) {
        demand_.add(0.0, 0.0, 0.0);
    }
}

std::optional<double> ThroughputPass::forecast_hit_rate() {
    const Result<double> rate = kv_hit_rate_->predict();
    if (rate && !std::isnan(*rate)) last_kv_hit_rate_ = *rate;
    return rate ? std::optional{*rate} : std::nullopt;
}

ThroughputProposal ThroughputPass::run(const Reading<Traffic>& reading, Seconds window,
                                       const PerRole<RoleFacts>& roles, Diagnostics& out) {
    ThroughputProposal p;
    const Verdict verdict = classify(reading);
    if (!config_.enable_throughput_scaling) {
        if (verdict != Verdict::unknown) p.reason = Reason::disabled;
        return p;
    }
    if (verdict == Verdict::unknown) return p;
    need_.observe(reading, roles.decode);
    const auto next = demand_.busiest(1);
    if (!next) {
        p.reason = Reason::predict_failed;
        return p;
    }
    out.predicted_num_req = next->num_req;
    out.predicted_isl = next->isl;
    out.predicted_osl = next->osl;
    p.num_req = demand_.interval(next->ahead);
    const Seconds duration = reading.is_known() ? reading.value().duration : window;
    if (!(duration > Seconds{0.0})) {
        p.reason = Reason::no_traffic_data;
        return p;
    }
    p.demand_rps = next->num_req / duration.count();
    out.predicted_kv_hit_rate = forecast_hit_rate();
    const EngineLoad load{*next, duration, model::clamp_kv_hit_rate(out.predicted_kv_hit_rate),
                          last_accept_length_};
    fill(load, roles, p, out);
    return p;
}

void ThroughputPass::fill(const EngineLoad& load, const PerRole<RoleFacts>& roles, ThroughputProposal& p,
                          Diagnostics& out) const {
    PerRole<bool> ready{true, true};
    bool finite = true;
    for (const Role role : roles_in(config_.mode)) {
        const Need need = need_(role, load, roles[role]);
        ready[role] = need.engine_rps > 0.0;
        if (!ready[role]) continue;
        out.engine_rps[role] = need.engine_rps;
        if (config_.mode == Mode::agg) out.engine_rps.prefill = out.engine_rps.decode;
        p.replicas[role] = need.replicas;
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
