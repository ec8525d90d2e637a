#include "plan/pipeline/measure/cost.hpp"

#include <algorithm>
#include <cmath>
#include <numeric>
#include <vector>

#include "plan/pipeline/measure/batching.hpp"
#include "plan/pipeline/measure/scales.hpp"

namespace dynaplan::plan::pipeline {

namespace {

constexpr double reachable_again_share = 0.95;  // of a target; keeps noise from switching it back and forth
constexpr double guessed_fixed_share = 0.4;     // of the ITL target, until smaller batches have been measured
constexpr double halved_share = 0.55;           // of the largest batch
constexpr double min_seen_starts = 20.0;        // requests behind a cost that sampled FPMs give
constexpr double max_imbalance = 2.0;    // beyond this, the router is at fault and not the size of the fleet
constexpr double passes_per_ttft = 3.0;  // a prompt waits for the running pass, the next one and its own
constexpr double assumed_batch = 256.0;  // the usual default of max_num_seqs
// A request waits for the prompts that arrive before its first token.
constexpr double follower_factor = 2.0;   // of a prompt's time on an idle engine
constexpr double follower_passes = 16.0;  // a shorter output ends before all of them are computed

// A target that an idle engine misses cannot be bought with replicas. Load may then add one target to the
// idle latency.
double reachable(double target, double best, bool was_unreachable) {
    const bool unreachable = best > target * (was_unreachable ? reachable_again_share : 1.0);
    return unreachable ? best + std::max(target, best / 2.0) : target;
}

double prompt_time(const model::PassFit& fit, double tokens, double context, double pass_tokens) {
    const double chunks = std::max(1.0, std::ceil(ratio(tokens, pass_tokens)));
    return chunks * fit({tokens / chunks, tokens / chunks * context});
}

// Few engines of the prior keep their slope, and none has a floor that hides costs. Others do.
void allow_for_steeper(model::TimeRange<model::PassCurve>& range, double seen_batch) {
    constexpr double hidden_share = 0.05;  // of a pass, for each doubling beyond the batches seen
    const double seen_s = range.likely.at(seen_batch);
    const double slope = (seen_s - range.likely.at(seen_batch / 2.0)) / (seen_batch / 2.0);
    double batch = 1.0;
    for (double& seconds : range.slow.seconds) {
        if (batch > seen_batch)
            seconds = std::max(seconds * (1.0 + hidden_share * std::log2(batch / seen_batch)),
                               seen_s + slope * (batch - seen_batch));
        batch *= 2.0;
    }
}

bool same_price(const EngineTraits& a, const EngineTraits& b) {
    return a.slowdown == b.slowdown && a.limits.sequences == b.limits.sequences &&
           a.limits.kv_tokens == b.limits.kv_tokens;
}

}  // namespace

void Cost::update(const model::PassModel& model, const model::CurveEstimator& curve, const Work& mix,
                  const Targets& targets, double hit_rate, std::span<const EngineTraits> engines) {
    known = model.ready() && mix.passes > 0.0 && (kind == EngineKind::prefill || curve.ready());
    if (!known) return;
    const double requests = std::max(1.0, mix.requests);
    // Requests that are still running have not caused all of their work yet.
    const double served = std::max(requests - running_work_share * mix.running, requests / 2.0);
    prompt_tokens = mix.tokens / requests;
    decode_passes = (mix.decodes + mix.cut) / served;
    computed_share = std::min(1.0 - hit_rate,
                              ratio(prompt_tokens, prompt_tokens + ratio(mix.cached, mix.cached_among), 1.0));
    if (kind != EngineKind::decode && model.with_prefill().ready() && mix.tokens > 0.0)
        update_prefill(model.with_prefill(), mix, targets.ttft);
    if (kind != EngineKind::prefill) update_decode(curve, mix, targets.pass);
    // A router with a choice rarely sends the next prompt to the same engine.
    if (const auto size = static_cast<double>(engines.size()); kind == EngineKind::aggregated && size > 0.0)
        followers_s = follower_factor * prompt_s / std::max(follower_passes, decode_passes) / (size * size);
    planned = {reachable(targets.ttft, best.ttft, ttft_unreachable()),
               reachable(targets.pass, best.pass, itl_unreachable())};
    configured = targets;
    find_first_at_limit(mix, engines);
    const Limited all = limited(mix, limits, slowdown, true);
    per_request = overhead * share * all.seconds / served;
    if (kind != EngineKind::prefill) update_range(curve, mix);
    const bool sampled = kind != EngineKind::decode && mix.passes > 2.0 * mix.reports;
    per_waiting = per_request * (sampled ? std::min(1.0, mix.seen_starts / min_seen_starts) : 1.0);
    bottleneck = all.by;
    batch = all.batch;
}

// A router that follows the load fills all engines at once. Any other router fills one of them first.
void Cost::find_first_at_limit(const Work& mix, std::span<const EngineTraits> engines) {
    struct Priced {
        double load;  // at its share
        double own;   // engine-seconds for the whole mix
        const EngineTraits* engine;
    };
    if (engines.empty()) return;
    std::vector<Priced> priced(engines.size());
    double rate = 0.0;  // at which all engines together serve the mix
    for (std::size_t i = 0; i < engines.size();) {
        const EngineTraits& e = engines[i];
        const double own = limited(mix, e.limits, e.slowdown, true).seconds;
        const bool reachable =
            e.slowdown / pace * best.pass <= planned.pass && e.slowdown / pace * best.ttft <= planned.ttft;
        do {
            priced[i] = {reachable ? own * engines[i].share : 0.0, own, &engines[i]};
            rate += ratio(1.0, own);
        } while (++i < engines.size() && same_price(engines[i], e));
    }
    const auto size = static_cast<double>(engines.size());
    const auto first = priced.begin() + static_cast<std::ptrdiff_t>(spared_share * size);
    std::ranges::nth_element(priced, first, std::greater{}, &Priced::load);
    slowdown = first->engine->slowdown;
    limits.sequences = first->engine->limits.sequences;
    limits.kv_tokens = first->engine->limits.kv_tokens;
    const double even = ratio(size, rate);
    imbalance = std::clamp(ratio(first->load, even), 1.0, max_imbalance);
    share = ratio(imbalance * even, first->own, 1.0);
}

// The imbalance also follows how many engines have a batch limit, while the first one at its limit sets the
// price.
Repricing Cost::repriced_from(const Cost& before, const Work& mix, double mean_batch) const {
    const bool other_limit = before.limits.sequences != limits.sequences;
    if (!other_limit && bottleneck != Bottleneck::sequences) return {imbalance / before.imbalance, false};
    EngineLimits earlier = limits;
    earlier.sequences = before.limits.sequences;
    const double old_load = before.share * load_on(mix, earlier, before.slowdown / before.pace * pace);
    // A limit that the batches have passed is wrong, so no learned limit may take it over.
    constexpr double passed_factor = 1.15;  // a mean batch varies less at one limit
    const bool passed = earlier.sequences > 0.0 && mean_batch > passed_factor * earlier.sequences;
    return {ratio(load(mix), old_load, 1.0), other_limit && !passed};
}

void Cost::update_decode(const model::CurveEstimator& curve, const Work& mix, double pass) {
    constexpr double unsure_factor = 1.2;  // from the fast to the slow end of a range
    times = curve.likely();
    unsettled = curve.is_unsettled();
    const model::TimeRange<double> idle = curve.seconds({0.0, 0.0, 1.0, ratio(mix.kv, mix.decodes)});
    // Engines that have only been seen full must not make the target look unreachable. Once the batches have
    // halved, the gain shows whether it is.
    const bool halved = mix.decodes < halved_share * seen_batch * mix.passes;
    guessed = !halved && mix.busy > pass * mix.passes && idle.slow > unsure_factor * idle.fast &&
              std::midpoint(idle.fast, idle.likely) < pass && pass < unsure_factor * idle.likely;
    best.pass = pace * (guessed ? guessed_fixed_share * pass : idle.likely);
    own_passes = !averaged && mix.pausing_passes >= mix.mixed_passes ? 1.0 : 0.0;
}

// Compares the decodes in a second of an engine at its limit.
void Cost::update_range(const model::CurveEstimator& curve, const Work& mix) {
    if (mix.decodes <= 0.0) return;
    const model::RequestTokens tokens{mix.kv / mix.decodes, mix.tokens / mix.decodes};
    model::TimeRange<model::PassCurve> range = curve.range(tokens);
    if (seen_batch > 0.0) allow_for_steeper(range, std::max(1.0, seen_batch));
    double largest = limits.sequences > 0.0 ? limits.sequences : HUGE_VAL;
    if (limits.kv_tokens > 0.0) largest = std::min(largest, ratio(limits.kv_tokens, tokens.context, largest));
    const double longest = std::min(planned.pass, longest_pass_for_ttft()) / slowdown;
    const auto rate = [&](const model::PassCurve& passes) {
        const double size = std::max(1.0, passes.batch_within(longest, largest));
        return size / passes.at(size);
    };
    const double likely = rate(range.likely);
    least_capacity = guessed ? 1.0 : std::min(1.0, rate(range.slow) / likely);
    most_capacity = std::max(1.0, rate(range.fast) / likely);
}

double Cost::relearned_from(const Cost& before, const Work& mix) const {
    if (!known || !before.known || kind == EngineKind::prefill) return 1.0;
    if (before.times.prompt_token <= 0.0) return ratio(per_request, before.per_request, 1.0);  // an upgrade
    Cost earlier = *this;
    earlier.times = before.times;
    earlier.guessed = before.guessed;
    earlier.best = before.best;
    earlier.planned = before.planned;
    return ratio(load(mix), earlier.load(mix), 1.0);
}

// A decode engine has what prefill leaves of the TTFT target, unless even an idle one would miss that.
double Cost::longest_pass_for_ttft() const {
    const double left = kind == EngineKind::decode ? planned.ttft - elsewhere : planned.ttft;
    const bool binds =
        kind == EngineKind::aggregated || (elsewhere > 0.0 && left > first_token_passes * best.pass);
    return binds ? std::max(left / passes_per_ttft, 2.0 * best.pass) : HUGE_VAL;
}

void Cost::update_prefill(const model::PassFit& fit, const Work& mix, double ttft) {
    const double context = mix.attention / mix.tokens;
    const double largest = std::max(1.0, limits.pass_tokens);
    const auto time_of = [&](double tokens) {
        return fit({tokens, tokens * context, mix.decodes / mix.passes, mix.kv / mix.passes});
    };
    prompt_s =
        pace * prompt_time(fit, prompt_tokens, std::min(context, prompt_tokens / computed_share), largest);
    per_token = pace * time_of(largest) / largest;
    if (averaged) {
        // Mean passes are far smaller than a prompt, so the fit can give it more time than all passes took.
        const double measured = pace * mix.busy / mix.tokens;
        per_token = std::min(per_token, measured);
        prompt_s = std::min(prompt_s, pace * fit.fixed() + measured * prompt_tokens);
    }
    best.ttft = prompt_s + elsewhere;
    if (kind != EngineKind::prefill) return;

    // Under load, prompts share passes up to the size that the TTFT target allows.
    double low = std::min(prompt_tokens, largest);
    double high = std::clamp(limits.pass_prompts * prompt_tokens, low, largest);
    constexpr int halvings = 10;
    for (int i = 0; i < halvings; ++i) {
        const double middle = (low + high) / 2.0;
        (pace * time_of(middle) * passes_per_ttft <= ttft ? low : high) = middle;
    }
    const double at_limit = time_of(low) / low * mix.tokens * ratio(mix.modelled, mix.predicted, 1.0);
    batching = std::min(ratio(at_limit, mix.busy, 1.0), 1.0);
}

Cost::Limited Cost::limited(const Work& w, const EngineLimits& own, double slower, bool by_latency) const {
    if (kind == EngineKind::prefill) return {slower * w.busy * batching, Bottleneck::compute, 0.0};
    const Batching run =
        guessed ? Batching::with_fixed_cost(w, best.pass / pace) : Batching::by(times, w, own_passes > 0.0);
    Limited most{0.0, Bottleneck::compute, 0.0};
    const auto take = [&](double passes, double seconds, Bottleneck by) {
        if (seconds > most.seconds) most = {seconds, by, ratio(run.decodes, passes)};
    };
    const auto fill = [&](double passes, Bottleneck by) { take(passes, slower * run.seconds(passes), by); };
    const auto within = [&](double pass, double waits, Bottleneck by) {
        if (!by_latency || pass == HUGE_VAL) return;
        const double passes = run.passes_within(pass / slower, ratio(waits, pass));
        take(passes, passes * pass, by);
    };
    fill(std::max(run.decodes / model::PassCurve::largest_batch,
                  (1.0 - own_passes) * ratio(w.tokens, own.pass_tokens)),
         Bottleneck::compute);
    fill(ratio(run.decodes, own.sequences), Bottleneck::sequences);
    fill(ratio(run.kv, own.kv_tokens), Bottleneck::kv_cache);
    within(planned.pass, followers_s, Bottleneck::itl);
    within(longest_pass_for_ttft(), 0.0, Bottleneck::ttft);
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
        const double batch = limits.sequences > 0.0 ? limits.sequences : assumed_batch;
        w.decodes = decode_passes;
        w.kv = decode_passes * context;
        w.passes += decode_passes / batch;
        w.busy += decode_passes / batch * model.for_decode()({0.0, 0.0, batch, batch * context});
    }
    return w;
}

}  // namespace dynaplan::plan::pipeline
