#include "plan/classic/replica_need.hpp"

#include <algorithm>
#include <chrono>
#include <cmath>
#include <utility>

#include "model/capacity.hpp"
#include "model/estimate.hpp"

namespace dynaplan::plan {

namespace {

profile::SizingSettings sizing_settings(const PlannerConfig& c) {
    profile::SizingSettings s = profile::reference_sizing;
    if (c.no_correction) s.correction = profile::CorrectionRule::off;
    return s;
}

}  // namespace

ReplicaNeed::ReplicaNeed(const PlannerConfig& c) : config_{c}, profile_{sizing_settings(c)} {}

void ReplicaNeed::observe(const Reading<Traffic>& reading, const RoleFacts& decode) {
    if (!reading.is_known()) return;
    const Traffic& t = reading.value();
    profile_.observe(reading, decode.ready,
                     model::tokens_per_pass(t.accept_length, decode.capabilities.speculative_nextn));
}

PerRole<std::optional<double>> ReplicaNeed::correction() const {
    PerRole<std::optional<double>> factors;
    if (!interpolates()) return factors;
    for (const Role role : roles_in(config_.mode)) factors[role] = profile_.correction(role).factor();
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
    if (config_.mode == Mode::agg || config_.throughput_method == ThroughputMethod::regression) return false;
    return std::ranges::all_of(roles_in(config_.mode), [this](Role role) { return profile_.has(role); });
}

Need ReplicaNeed::operator()(Role role, const EngineLoad& load, const RoleFacts& facts) const {
    if (interpolates()) return interpolated(role, load, facts);
    if (config_.throughput_method == ThroughputMethod::interpolation && config_.mode != Mode::agg)
        return {};  // no profile
    const double rps = regressed_rps(role, load, facts);
    if (!(rps > 0.0)) return {};
    return {rps, replicas_for(load.traffic.num_req / load.duration.count(), rps, facts.minimum)};
}

Need ReplicaNeed::interpolated(Role role, const EngineLoad& load, const RoleFacts& facts) const {
    const profile::Demand demand{load.traffic.num_req, load.traffic.isl, load.traffic.osl, load.duration};
    const profile::Terms terms{
        .gpus = std::max(Gpus{1}, facts.capabilities.num_gpu.value_or(Gpus{1})),
        .minimum = facts.minimum,
        .target = role == Role::prefill ? config_.ttft : config_.itl,
        .accept_length = model::tokens_per_pass(load.accept_length, facts.capabilities.speculative_nextn)};
    const auto need = profile_.need(role, demand, terms);
    return need ? Need{need->engine_rps, need->replicas} : Need{};
}

double ReplicaNeed::regressed_rps(Role role, const EngineLoad& load, const RoleFacts& facts) const {
    const Millis target = role == Role::prefill ? config_.ttft : config_.itl;
    model::Fit fit = facts.models->fleet().fit();
    // Where only loaded passes were seen, the floor of the fit must not make the target look unreachable.
    fit.floor = std::min(fit.floor, std::chrono::duration<double>(target).count());
    const Capabilities& caps = facts.capabilities;
    const double tokens_per_pass = model::tokens_per_pass(load.accept_length, caps.speculative_nextn);
    if (config_.mode == Mode::agg) {
        const model::AggLoad agg{load.traffic.isl,
                                 load.traffic.osl,
                                 load.kv_hit_rate,
                                 facts.models->fleet().avg_isl(),
                                 caps.max_num_batched_tokens,
                                 caps.max_kv_tokens,
                                 caps.max_num_seqs,
                                 config_.ttft,
                                 config_.itl,
                                 tokens_per_pass};
        return model::agg_capacity(fit, agg).rps;
    }
    if (role == Role::prefill) {
        const model::PrefillLoad prefill{load.traffic.isl, load.kv_hit_rate, caps.max_num_batched_tokens,
                                         config_.ttft};
        return model::prefill_capacity(fit, prefill).rps;
    }
    const model::DecodeLoad decode{
        load.traffic.isl + load.traffic.osl / 2.0, load.traffic.osl, caps.max_kv_tokens, caps.max_num_seqs,
        facts.models->fleet().max_observed_kv(),   config_.itl,      tokens_per_pass};
    return model::decode_capacity(fit, decode).rps;
}

std::optional<Replicas> replicas_for(double demand_rps, double engine_rps, Replicas minimum) {
    constexpr double most = 9.0e18;
    const double n = std::ceil(demand_rps / engine_rps);
    if (!std::isfinite(n) || n > most) return std::nullopt;
    return std::max(Replicas{static_cast<std::int64_t>(n)}, minimum);
}

}  // namespace dynaplan::plan
