#include "plan/pipeline/cost.hpp"

#include <algorithm>
#include <cmath>

#include "plan/pipeline/tuning.hpp"

namespace dynaplan::plan::pipeline {

namespace {

// A target that an idle engine misses cannot be bought with replicas. Load may then add one target to the
// idle latency.
double reachable(double target, double best, bool was_unreachable) {
    const bool unreachable = best > target * (was_unreachable ? tuning::reachable_again_share : 1.0);
    return unreachable ? best + std::max(target, best / 2.0) : target;
}

double prompt_time(const model::PassFit& fit, double tokens, double context, double pass_tokens) {
    const double chunks = std::max(1.0, std::ceil(ratio(tokens, pass_tokens)));
    return chunks * fit({tokens / chunks, tokens / chunks * context});
}

// Under heavy load an aggregated engine has no pass without prefill.
const model::PassFit& decode_fit(const model::PassModel& model) {
    return model.without_prefill().ready() ? model.without_prefill() : model.with_prefill();
}

}  // namespace

void Cost::update(const model::PassModel& model, const Work& mix, const Targets& targets, double hit_rate) {
    known = model.ready() && mix.passes > 0.0;
    if (!known) return;
    const double requests = std::max(1.0, mix.requests);
    // Requests that are still running have not caused all of their work yet.
    const double served = std::max(requests - tuning::running_work_share * mix.running, requests / 2.0);
    prompt_tokens = mix.tokens / requests;
    decode_passes = mix.decodes / served;
    computed_share = std::min(1.0 - hit_rate,
                              ratio(prompt_tokens, prompt_tokens + ratio(mix.cached, mix.cached_among), 1.0));
    if (kind != EngineKind::decode && model.with_prefill().ready() && mix.tokens > 0.0)
        update_prefill(model.with_prefill(), mix, targets.ttft);
    if (kind != EngineKind::prefill) {
        const model::PassFit& fit = decode_fit(model);
        // Engines that have only been seen full must not make the target look unreachable.
        double most = mix.busy / mix.passes;
        if (!model.without_prefill().fixed_measured() && most > targets.pass)
            most = targets.pass * tuning::guessed_fixed_share;
        fixed = std::min(fit.fixed(), most);
        best.pass = std::min(fit({0.0, 0.0, 1.0, ratio(mix.kv, mix.decodes)}), most);
    }
    planned = {reachable(targets.ttft, best.ttft, ttft_unreachable()),
               reachable(targets.pass, best.pass, itl_unreachable())};
    configured = targets;
    const Limited all = limited(mix, true);
    per_request = overhead * all.seconds / served;
    const bool sampled = kind != EngineKind::decode && mix.passes > 2.0 * mix.reports;
    per_waiting = per_request * (sampled ? std::min(1.0, mix.seen_starts / tuning::sampled_starts) : 1.0);
    bottleneck = all.by;
    batch = ratio(decode_passes * planned.pass, per_request);  // Little's law
    if (bottleneck == Bottleneck::sequences) batch = limits.sequences;
    if (bottleneck == Bottleneck::kv_cache) batch = limits.kv_tokens * ratio(mix.decodes, mix.kv);
}

void Cost::update_prefill(const model::PassFit& fit, const Work& mix, double ttft) {
    const double context = mix.attention / mix.tokens;
    const double largest = std::max(1.0, limits.pass_tokens);
    const auto time_of = [&](double tokens) {
        return fit({tokens, tokens * context, mix.decodes / mix.passes, mix.kv / mix.passes});
    };
    prompt_s = prompt_time(fit, prompt_tokens, std::min(context, prompt_tokens / computed_share), largest);
    best.ttft = prompt_s + elsewhere;
    per_token = time_of(largest) / largest;
    if (kind != EngineKind::prefill) return;

    // Under load, prompts share passes up to the size that the TTFT target allows.
    double low = std::min(prompt_tokens, largest);
    double high = std::clamp(limits.pass_prompts * prompt_tokens, low, largest);
    constexpr int halvings = 10;
    for (int i = 0; i < halvings; ++i) {
        const double middle = (low + high) / 2.0;
        (time_of(middle) * tuning::passes_per_ttft <= ttft ? low : high) = middle;
    }
    const double at_limit = time_of(low) / low * mix.tokens * ratio(mix.modelled, mix.predicted, 1.0);
    batching = std::min(ratio(at_limit, mix.busy, 1.0), 1.0);
}

Cost::Limited Cost::limited(const Work& w, bool by_latency) const {
    if (kind == EngineKind::prefill) return {w.busy * batching, Bottleneck::compute};
    const double work = std::max(w.busy - fixed * w.passes, tuning::least_work_share * w.busy);
    Limited most{work + fixed * ratio(w.tokens, limits.pass_tokens), Bottleneck::compute};
    const auto consider = [&](double seconds, Bottleneck by) {
        if (seconds > most.seconds) most = {seconds, by};
    };
    consider(work + fixed * ratio(w.decodes, limits.sequences), Bottleneck::sequences);
    consider(work + fixed * ratio(w.kv, limits.kv_tokens), Bottleneck::kv_cache);
    if (!by_latency) return most;
    const auto within = [&](double pass) {
        return work / std::max(1.0 - fixed / pass, 2.0 * tuning::least_work_share);
    };
    consider(within(planned.pass), Bottleneck::itl);
    // A decode engine has what prefill leaves of the TTFT target, unless even an idle one would miss that.
    const double left = kind == EngineKind::decode ? planned.ttft - elsewhere : planned.ttft;
    if (kind == EngineKind::aggregated || (elsewhere > 0.0 && left > tuning::first_token_passes * best.pass))
        consider(within(std::max(left / tuning::passes_per_ttft, 2.0 * best.pass)), Bottleneck::ttft);
    return most;
}

Work predicted_work(EngineKind kind, const model::PassModel& model, const EngineLimits& limits,
                    double prompt_tokens, double context, double decode_passes) {
    Work w;
    w.requests = 1.0;
    if (kind != EngineKind::decode && model.with_prefill().ready()) {
        w.tokens = prompt_tokens;
        w.attention = prompt_tokens * prompt_tokens / 2.0;
        w.passes = std::max(1.0, std::ceil(ratio(prompt_tokens, limits.pass_tokens)));
        w.busy = prompt_time(model.with_prefill(), prompt_tokens, prompt_tokens / 2.0, limits.pass_tokens);
    }
    if (kind != EngineKind::prefill) {
        // Full batches, so that the fixed cost of a pass does not drown the work.
        const double batch = limits.sequences > 0.0 ? limits.sequences : tuning::assumed_batch;
        w.decodes = decode_passes;
        w.kv = decode_passes * context;
        w.passes += decode_passes / batch;
        w.busy += decode_passes / batch * decode_fit(model)({0.0, 0.0, batch, batch * context});
    }
    return w;
}

}  // namespace dynaplan::plan::pipeline
