#include "plan/sizing/replica_need.hpp"

#include <algorithm>
#include <chrono>
#include <cmath>
#include <utility>

#include "model/capacity.hpp"
#include "model/estimate.hpp"
#include "model/percentile_capacity.hpp"

namespace dynaplan::plan {

namespace {

profile::SizingSettings sizing_settings(const PlannerConfig& c) {
    profile::SizingSettings s =
        c.policy.profile_use == ProfileUse::reference ? profile::reference_sizing : profile::SizingSettings{};
    if (c.no_correction) s.correction = profile::CorrectionRule::off;
    return s;
}

}  // namespace

ReplicaNeed::ReplicaNeed(const PlannerConfig& c)
    : mode_{c.mode},
      method_{c.throughput_method},
      relaxes_unreachable_{c.policy.unreachable_sla == UnreachableSla::ignore},
      ttft_{c.ttft},
      itl_{c.itl},
      ttft_percentile_{c.ttft_percentile},
      itl_percentile_{c.itl_percentile},
      profile_{sizing_settings(c)} {}

void ReplicaNeed::reconfigure(const PlannerConfig& c) {
    ttft_ = c.ttft;
    itl_ = c.itl;
    ttft_percentile_ = c.ttft_percentile;
    itl_percentile_ = c.itl_percentile;
}

void ReplicaNeed::observe(const Reading<Traffic>& reading, const RoleFacts& decode) {
    if (!reading.is_known()) return;
    const Traffic& t = reading.value();
    profile_.observe(reading, decode.ready,
                     model::tokens_per_pass(t.accept_length, decode.capabilities.speculative_nextn));
    take_lengths(t);
}

void ReplicaNeed::take_lengths(const Traffic& t) {
    isl_.add(t.isl_buckets);
    osl_.add(t.osl_buckets);
}

PerRole<std::optional<double>> ReplicaNeed::correction() const {
    PerRole<std::optional<double>> factors;
    if (!interpolates()) return factors;
    for (const Role role : roles_in(mode_)) factors[role] = profile_.correction(role).factor();
    return factors;
}

Result<void> ReplicaNeed::use(const std::optional<profile::PrefillSweep>& prefill,
                              const std::optional<profile::DecodeSweep>& decode) {
    if (prefill) profile_.use(profile::PrefillInterpolator{*prefill});
    if (!decode) return {};
    auto interpolator = profile::DecodeInterpolator::make(*decode);
    if (!interpolator) return tl::unexpected{interpolator.error()};
    profile_.use(std::move(*interpolator));
    return {};
}

bool ReplicaNeed::interpolates() const {
    if (mode_ == Mode::agg || method_ == ThroughputMethod::regression) return false;
    if (ttft_percentile_ || itl_percentile_) return false;
    return std::ranges::all_of(roles_in(mode_), [this](Role role) { return profile_.has(role); });
}

Need ReplicaNeed::operator()(Role role, const EngineLoad& load, const RoleFacts& facts) const {
    if (interpolates()) return interpolated(role, load, facts);
    if (method_ == ThroughputMethod::interpolation && mode_ != Mode::agg) return {};  // no profile
    const double rps = regressed_rps(role, load, facts);
    if (!(rps > 0.0)) return {};
    return {rps,
            replicas_for(load.traffic.num_req / load.duration.count(), rps * facts.ranks, facts.minimum)};
}

Need ReplicaNeed::interpolated(Role role, const EngineLoad& load, const RoleFacts& facts) const {
    const profile::Demand demand{load.traffic.num_req, load.traffic.isl, load.traffic.osl, load.duration};
    profile::Terms terms{
        .gpus = std::max(Gpus{1}, facts.capabilities.num_gpu.value_or(Gpus{1})),
        .minimum = facts.minimum,
        .target = role == Role::prefill ? ttft_ : itl_,
        .accept_length = model::tokens_per_pass(load.accept_length, facts.capabilities.speculative_nextn)};
    auto need = profile_.need(role, demand, terms);
    if (need && !need->target_met && relaxes_unreachable_) {
        terms.target += need->latency;
        need = profile_.need(role, demand, terms);
    }
    return need ? Need{need->engine_rps / facts.ranks, need->replicas} : Need{};  // of all ranks together
}

double ReplicaNeed::regressed_rps(Role role, const EngineLoad& load, const RoleFacts& facts) const {
    const Millis target = role == Role::prefill ? ttft_ : itl_;
    model::Fit fit = facts.models->fleet().fit();
    // Where only loaded passes were seen, the floor of the fit must not make the target look unreachable.
    fit.floor = std::min(fit.floor, std::chrono::duration<double>(target).count());
    if (mode_ == Mode::agg) return agg_rps(fit, load, facts);
    return role == Role::prefill ? prefill_rps(fit, load, facts) : decode_rps(fit, load, facts);
}

double ReplicaNeed::agg_rps(const model::Fit& fit, const EngineLoad& load, const RoleFacts& facts) const {
    const Capabilities& caps = facts.capabilities;
    model::AggLoad agg{load.traffic.isl,
                       load.traffic.osl,
                       load.kv_hit_rate,
                       facts.models->fleet().avg_isl(load.now),
                       caps.max_num_batched_tokens,
                       caps.max_kv_tokens,
                       caps.max_num_seqs,
                       ttft_,
                       itl_,
                       model::tokens_per_pass(load.accept_length, caps.speculative_nextn)};
    const model::Capacity c = model::agg_capacity(fit, agg);
    if (c.sla_met || !relaxes_unreachable_) return c.rps;
    if (c.ttft_ms > ttft_.count()) agg.ttft_target = ttft_ + Millis{c.ttft_ms};
    if (c.itl_ms > itl_.count()) agg.itl_target = itl_ + Millis{c.itl_ms};
    return model::agg_capacity(fit, agg).rps;
}

// One prompt after the other: the mean asks nothing of the target, a percentile does.
double ReplicaNeed::prefill_rps(const model::Fit& fit, const EngineLoad& load, const RoleFacts& facts) const {
    model::PrefillLoad prefill{load.traffic.isl, load.kv_hit_rate, facts.capabilities.max_num_batched_tokens,
                               ttft_};
    if (!ttft_percentile_) return model::prefill_capacity(fit, prefill).rps;
    const auto capacity = [&] {
        return model::prefill_capacity(fit, prefill, isl_.distribution(), *ttft_percentile_);
    };
    const model::Capacity c = capacity();
    if (c.sla_met || !relaxes_unreachable_) return c.rps;
    prefill.ttft_target += Millis{c.ttft_ms};
    return capacity().rps;
}

double ReplicaNeed::decode_rps(const model::Fit& fit, const EngineLoad& load, const RoleFacts& facts) const {
    const Capabilities& caps = facts.capabilities;
    model::DecodeLoad decode{load.traffic.isl + load.traffic.osl / 2.0,
                             load.traffic.osl,
                             caps.max_kv_tokens,
                             caps.max_num_seqs,
                             facts.models->fleet().max_observed_kv(),
                             itl_,
                             model::tokens_per_pass(load.accept_length, caps.speculative_nextn)};
    const auto capacity = [&] {
        if (!itl_percentile_) return model::decode_capacity(fit, decode);
        return model::decode_capacity(fit, decode, isl_.distribution(), osl_.distribution(),
                                      *itl_percentile_);
    };
    const model::Capacity c = capacity();
    if (c.sla_met || !relaxes_unreachable_) return c.rps;
    // Far below what an empty engine takes, the target no longer says how much more may be added.
    decode.itl_target = Millis{c.itl_ms} + std::max(itl_, Millis{c.itl_ms / 2.0});
    return capacity().rps;
}

std::optional<Replicas> replicas_for(double demand_rps, double engine_rps, Replicas minimum) {
    constexpr double most = 9.0e18;
    const double n = std::ceil(demand_rps / engine_rps);
    if (!std::isfinite(n) || n > most) return std::nullopt;
    return std::max(Replicas{static_cast<std::int64_t>(n)}, minimum);
}

}  // namespace dynaplan::plan
