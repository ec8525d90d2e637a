#include "plan/classic/vote.hpp"

#include <algorithm>
#include <cmath>

namespace dynaplan::plan {

Millis Voting::target_of(Latency latency) const {
    return latency == Latency::ttft ? config_.ttft : config_.itl;
}

namespace {

constexpr Replicas one{1};
// Survivors that have ample room would carry so many times the present load. Poisson arrivals keep the number
// of requests in flight within a quarter of its mean from 150 requests on (three deviations).
constexpr double ample_load = 1.25;

bool has_capabilities(const Signal& signal, const Electorate& who) {
    if (!signal.needs_batched_tokens) return true;
    if (who.input.capabilities->max_num_batched_tokens.value_or(0) > 0) return true;
    for (const EngineObservation* e : who.roster->engines) {
        if (e->capabilities.max_num_batched_tokens.value_or(0) > 0) return true;
    }
    return false;
}

}  // namespace

Vote Voting::sla(const Signal& signal, const Electorate& who) const {
    Vote vote;
    vote.target = target_of(signal.latency);
    vote.threshold = vote.target * sensitivity();
    if (who.ready <= Replicas{0}) return vote;
    if (!has_capabilities(signal, who)) {
        vote.missing_capability = "max_num_batched_tokens";
        return vote;
    }

    const auto [engines, largest, smallest, sum] = signal.estimate_all(who.input, who.roster->engines);
    vote.engines = engines;
    if (vote.engines == 0) {
        if (!who.roster->engines.empty() && who.input.model->fit().state == model::FitState::not_finite)
            vote.reason = Reason::input_not_finite;
        return vote;
    }
    vote.estimate_max = Millis{largest};
    vote.estimate_min = Millis{smallest};
    vote.estimate_mean = Millis{sum / static_cast<double>(engines)};
    vote.reason = Reason::no_change;
    if (smallest > vote.target.count()) {
        vote.desired = who.base + one;
        vote.reason = Reason::scale_up;
    } else if (who.ready > one && largest < vote.threshold.count()) {
        vote.desired = std::max(who.ready - one, who.minimum);
        vote.reason = Reason::scale_down;
    }
    return vote;
}

// As many replicas as the KV tokens in the queues would fill (case A14).
Replicas Voting::step(const Electorate& who) const {
    if (config_.follows_dynamo()) return one;
    double needed = 1.0;
    double kv_tokens = 0.0;
    for (const EngineObservation* e : who.roster->engines)
        kv_tokens += static_cast<double>(e->pass.queued.sum_decode_kv_tokens);
    const auto room = who.input.capabilities->max_kv_tokens;
    if (who.role == Role::decode && kv_tokens > 0.0 && room.value_or(0) > 0) {
        needed = std::max(needed, std::ceil(kv_tokens / static_cast<double>(*room)));
    }
    constexpr double unbounded = 1e6;
    const std::int64_t step_max = config_.policy.decision_step_max.value_or(default_step_max);
    const double bound = step_max > 0 ? static_cast<double>(step_max) : unbounded;
    return Replicas{static_cast<std::int64_t>(std::clamp(needed, 1.0, bound))};
}

// One row of the table of easy targets: the value of an engine, and the two thresholds.
struct Voting::EasyRule {
    double up;
    bool up_at_equality;
    double down;
    bool down_at_equality;
    long double scale;  // the engine's tokens are divided by it
    [[nodiscard]] bool above(double v) const { return up_at_equality ? v >= up : v > up; }
    [[nodiscard]] bool below(double v) const { return down_at_equality ? v <= down : v < down; }
};

std::optional<Voting::EasyRule> Voting::easy_rule(const Electorate& who) const {
    const Capabilities& caps = *who.input.capabilities;
    const bool prefill = who.role == Role::prefill;
    const auto scale =
        static_cast<long double>((prefill ? caps.context_length : caps.max_kv_tokens).value_or(0));
    switch (config_.optimization_target) {
        case OptimizationTarget::throughput:
            if (scale == 0) return std::nullopt;
            return prefill ? EasyRule{1.0, true, 0.1, false, scale} : EasyRule{1.0, false, 0.6, false, scale};
        case OptimizationTarget::latency:
            if (scale == 0) return std::nullopt;
            return prefill ? EasyRule{0.1, true, 0.0, true, scale} : EasyRule{0.4, false, 0.1, false, scale};
        case OptimizationTarget::load:
            if (prefill) {
                return EasyRule{static_cast<double>(config_.prefill_scale_up_queue_tokens.value_or(0)), true,
                                static_cast<double>(config_.prefill_scale_down_queue_tokens.value_or(0)),
                                true, 1.0};
            }
            if (scale == 0) return std::nullopt;
            return EasyRule{config_.decode_scale_up_kv_rate.value_or(0.0), true,
                            config_.decode_scale_down_kv_rate.value_or(0.0), true, scale / 100};
        case OptimizationTarget::sla: break;
    }
    return std::nullopt;
}

Vote Voting::easy(const Electorate& who) const {
    Vote vote;
    const std::optional<EasyRule> rule = easy_rule(who);
    if (who.ready <= Replicas{0} || who.roster->engines.empty()) return vote;
    if (!rule) {
        vote.missing_capability = who.role == Role::prefill ? "context_length" : "max_kv_tokens";
        return vote;
    }
    vote.reason = Reason::no_change;
    bool any_above = false;
    bool all_below = true;
    double largest = 0.0;
    for (const EngineObservation* e : who.roster->engines) {
        __int128 tokens = 0;  // sums of 64-bit counts, compared exactly
        if (who.role == Role::prefill || config_.mode == Mode::agg) {
            tokens += e->pass.queued.sum_prefill_tokens;
        }
        if (who.role == Role::decode) {
            tokens += e->pass.scheduled.sum_decode_kv_tokens;
            tokens += e->pass.queued.sum_decode_kv_tokens;
        }
        const auto value = static_cast<double>(static_cast<long double>(tokens) / rule->scale);
        largest = std::max(largest, value);
        any_above = any_above || rule->above(value);
        all_below = all_below && rule->below(value);
    }
    vote.engines = static_cast<std::int64_t>(who.roster->engines.size());
    if (checks_survivors()) vote.room = Room::none;
    if (any_above) {
        vote.desired = who.base + step(who);
        vote.reason = Reason::scale_up;
    } else if (who.ready > one && all_below) {
        const std::int64_t survivors = std::min(who.roster->workers, who.ready.count()) - 1;
        const auto carry = [&](double load) {
            if (!checks_survivors()) return true;
            if (survivors < 1) return false;
            const double share = load * static_cast<double>(survivors + 1) / static_cast<double>(survivors);
            return !rule->above(largest * share);
        };
        if (!carry(1.0)) {
            vote.reason = Reason::scale_down_refused_consolidation;
            return vote;
        }
        vote.desired = std::max(who.ready - one, who.minimum);
        vote.reason = Reason::scale_down;
        if (checks_survivors()) vote.room = carry(ample_load) ? Room::ample : Room::enough;
    }
    return vote;
}

}  // namespace dynaplan::plan
