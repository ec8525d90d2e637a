#include "plan/pipeline/measure/cost.hpp"

#include <algorithm>
#include <cmath>
#include <vector>

#include "plan/pipeline/measure/scales.hpp"

namespace dynaplan::plan::pipeline {

namespace {

constexpr double reachable_again_share = 0.95;  // of a target; keeps noise from switching it back and forth
constexpr double guessed_fixed_share = 0.4;     // of the ITL target, until smaller batches have been measured
constexpr double halved_share = 0.55;           // of the largest batch
constexpr double min_seen_starts = 20.0;        // requests behind a cost that sampled FPMs give
constexpr double max_imbalance = 2.0;    // beyond this, the router is at fault and not the size of the fleet
constexpr double passes_per_ttft = 3.0;  // a prompt waits for the running pass, the next one and its own
constexpr double least_work_share = 0.02;   // of pass time; a flat fit must not promise unlimited capacity
constexpr double least_piece_slope = 1e-4;  // the same for the curve, for each request
constexpr double sure_fixed_share = 0.9;    // of the fixed cost that mean passes with prefill suggest
constexpr double unchunked_share = 0.5;     // of a pass; with a longer mean prompt, some need several
constexpr double assumed_batch = 256.0;     // the usual default of max_num_seqs
// Beyond the batches that were seen, the pass time is assumed to grow by more than it has so far.
constexpr double curve_share = 0.9;    // of its slope from a load of 0, and none of it
constexpr double known_load = 0.6;     // from this load on
constexpr double floor_share = 0.5;    // of its fixed cost for each further such batch, if it had no slope
constexpr double visible_share = 0.2;  // of a pass; if this much grew with the batch, there was no floor
constexpr double max_doubt = 1.23;     // an engine whose pass time is really flat keeps 81% of its capacity
// A request waits for the prompts that arrive before its first token.
constexpr double follower_factor = 2.0;   // of a prompt's time on an idle engine
constexpr double follower_passes = 16.0;  // a shorter output ends before all of them are computed

// A target that an idle engine misses cannot be bought with replicas. Load may then add one target to the
// idle latency.
double reachable(double target, double best, bool was_unreachable) {
    const bool unreachable = best > target * (was_unreachable ? reachable_again_share : 1.0);
    return unreachable ? best + std::max(target, best / 2.0) : target;
}

// A lower bound that needs no fit: the same work would not be done sooner in passes of one request each.
double least_idle_pass(const Work& mix) {
    constexpr double prompt_tokens_per_pass = 8.0;  // a GPU computes far more in the time of a decode pass
    return ratio(mix.busy, mix.decodes + mix.requests + mix.tokens / prompt_tokens_per_pass);
}

// Passes with prompts show the fixed cost too, if their batches are small and it is most of their time.
double evident_fixed_cost(const model::PassFit& fit, const Work& mix) {
    constexpr double dominant_share = 0.6;  // of a pass; a fit that only guesses gives the fixed cost less
    const bool evident = fit.fixed_measured() &&
                         mix.decodes <= model::PassFit::bend_batches[0] * mix.passes &&
                         fit.fixed() * mix.passes >= dominant_share * mix.busy;
    return evident ? sure_fixed_share * fit.fixed() : 0.0;
}

// Engines that have become faster than the model run more passes, and each has a lower fixed cost. The old
// one would leave none of their time for work.
double spent_share_of_fixed(const Work& w) {
    const double share = ratio(w.modelled, w.predicted, 1.0);
    return share * distinct_pace_factor < 1.0 ? share : 1.0;
}

// A scraped engine rarely has passes without prompts, so their fit can be from before it became faster. That
// shows when the recent passes, with their prompts, took less time than it gives for their decodes alone.
const model::PassFit& fit_for_mean_passes(const model::PassModel& model, const Work& mix) {
    const model::PassFit& fit = model.for_mean_decode();
    const double decodes_s = mix.passes * fit({0.0, 0.0, mix.decodes / mix.passes, mix.kv / mix.passes});
    const bool outdated = decodes_s > distinct_pace_factor * mix.busy && model.with_prefill().ready();
    return outdated ? model.with_prefill() : fit;
}

double prompt_time(const model::PassFit& fit, double tokens, double context, double pass_tokens) {
    const double chunks = std::max(1.0, std::ceil(ratio(tokens, pass_tokens)));
    return chunks * fit({tokens / chunks, tokens / chunks * context});
}

bool same_price(const EngineTraits& a, const EngineTraits& b) {
    return a.slowdown == b.slowdown && a.limits.sequences == b.limits.sequences &&
           a.limits.kv_tokens == b.limits.kv_tokens;
}

}  // namespace

void Cost::update(const model::PassModel& model, const Work& mix, const Targets& targets, double hit_rate,
                  std::span<const EngineTraits> engines) {
    known = model.ready() && mix.passes > 0.0;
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
    if (kind != EngineKind::prefill) update_decode(model, mix, targets.pass);
    if (kind == EngineKind::aggregated && !engines.empty()) {
        // A router with a choice rarely sends the next prompt to the same engine.
        const auto size = static_cast<double>(engines.size());
        const double prompts = prompt_tokens * per_token;
        followers_s = follower_factor * ratio(prompts, prompts + pace * per_decode * decode_passes) *
                      prompt_s / std::max(follower_passes, decode_passes) / (size * size);
    }
    planned = {reachable(targets.ttft, best.ttft, ttft_unreachable()),
               reachable(targets.pass, best.pass, itl_unreachable())};
    configured = targets;
    find_first_at_limit(mix, engines);
    const Limited all = limited(mix, limits, slowdown, true);
    per_request = overhead * share * all.seconds / served;
    Cost straight = *this;
    straight.seen_batch = 0.0;
    doubt = ratio(all.seconds, straight.limited(mix, limits, slowdown, true).seconds, 1.0);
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
    if (!other_limit && bottleneck != Bottleneck::sequences)
        return {imbalance / before.imbalance * doubt / before.doubt, false};
    EngineLimits earlier = limits;
    earlier.sequences = before.limits.sequences;
    const double old_load = before.share * load_on(mix, earlier, before.slowdown / before.pace * pace);
    // A limit that the batches have passed is wrong, so no learned limit may take it over.
    constexpr double passed_factor = 1.15;  // a mean batch varies less at one limit
    const bool passed = earlier.sequences > 0.0 && mean_batch > passed_factor * earlier.sequences;
    return {ratio(load(mix), old_load, 1.0), other_limit && !passed};
}

void Cost::update_decode(const model::PassModel& model, const Work& mix, double pass) {
    const model::PassFit& fit = averaged ? fit_for_mean_passes(model, mix) : model.for_decode();
    // Pages show the time of a prompt's chunks before their tokens, and that passes for a fixed cost.
    const bool chunked = prompt_tokens > unchunked_share * limits.pass_tokens;
    const double least = std::max(least_idle_pass(mix), chunked ? 0.0 : evident_fixed_cost(fit, mix));
    // Engines that have only been seen full must not make the target look unreachable.
    double most = mix.busy / mix.passes;
    // Once the batches have halved, the gain shows whether it is.
    const bool halved = mix.decodes < halved_share * seen_batch * mix.passes;
    const bool is_guess =
        !model.without_prefill().fixed_measured() && !halved && most > pass && least <= pass;
    if (is_guess) most = pass * guessed_fixed_share;
    fixed = std::min(fit.fixed(), most);
    guessed = is_guess && (fit.fixed() > pass || !fit.fixed_measured());
    bends = fit.bends();
    // Mean passes without prefill have small batches, which understate the fixed cost on a concave curve.
    if (averaged && !chunked && bends == model::PassFit::Bends{} && model.with_prefill().fixed_measured())
        fixed = std::min(std::max(fixed, sure_fixed_share * model.with_prefill().fixed()), most);
    best.pass = pace * std::min(fit({0.0, 0.0, 1.0, ratio(mix.kv, mix.decodes)}), most);
    own_passes = !averaged && mix.pausing_passes >= mix.mixed_passes ? 1.0 : 0.0;

    const double peak = peak_batch();
    const auto time_of = [&](double size) {
        return fit({0.0, 0.0, size, size * ratio(mix.kv, mix.decodes)});
    };
    per_decode = time_of(peak + 1.0) - time_of(peak);
    // The less of a pass grew with the batch, the more likely it was at a floor.
    const double flat =
        std::max(0.0, 1.0 - ratio(time_of(peak) - fit.fixed(), time_of(peak)) / visible_share);
    hidden = floor_share * flat * ratio(fixed, peak);
}

// A fit through the passes of two speeds takes their difference for a fixed cost.
double Cost::understated(const Work& work) const {
    constexpr double least_fixed_share = 0.5;
    if (by_curve) return load(work) * (ratio(1.0, least_capacity, 1.0) - 1.0);
    if (spent_share_of_fixed(work) >= 1.0) return 0.0;
    Cost faster = *this;
    faster.fixed *= least_fixed_share;
    return std::max(0.0, faster.load(work) - load(work));
}

// Compares the decodes in a second of an engine at its limit.
void Cost::update_range(const model::CurveEstimator& estimator, const Work& mix) {
    least_capacity = 0.0;
    most_capacity = doubt;
    if (!known || !estimator.ready() || mix.decodes <= 0.0) return;
    const model::RequestTokens tokens{mix.kv / mix.decodes, mix.tokens / mix.decodes};
    const model::CurveRange range = estimator.range(tokens);
    double largest = limits.sequences > 0.0 ? limits.sequences : HUGE_VAL;
    if (limits.kv_tokens > 0.0) largest = std::min(largest, ratio(limits.kv_tokens, tokens.context, largest));
    const double longest = std::min(planned.pass, longest_pass_for_ttft()) / slowdown;
    const auto rate = [&](const model::PassCurve& curve) {
        const double size = std::max(1.0, curve.batch_within(longest, largest));
        return size / curve.at(size);
    };
    Cost curved = *this;
    curved.by_curve = true;
    const double factor = ratio(load(mix), curved.load(mix), 1.0) / rate(range.likely);
    least_capacity = std::min(1.0, factor * rate(range.slow));
    most_capacity = std::max(1.0, factor * rate(range.fast));
}

double Cost::relearned_from(const Cost& before, const Work& mix) const {
    if (!by_curve || !before.by_curve) return 1.0;
    Cost earlier = *this;
    earlier.times = before.times;
    return ratio(load(mix), earlier.load(mix), 1.0);
}

// Single passes exceed a mean batch by chance.
double Cost::peak_batch() const { return seen_batch + 2.0 * std::sqrt(seen_batch); }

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
    const double for_ttft = longest_pass_for_ttft();
    const double decodes = w.decodes + w.cut;
    const double kv = w.kv * ratio(decodes, w.decodes, 1.0);
    const auto along = [&](double constant, double rest) {
        const double work = slower * std::max(rest, by_curve ? least_piece_slope * constant * decodes
                                                             : least_work_share * w.busy);
        constant *= slower;
        Limited most{work + (1.0 - own_passes) * constant * ratio(w.tokens, own.pass_tokens),
                     Bottleneck::compute, 0.0};
        most.batch = ratio(decodes * planned.pass, most.seconds);  // Little's law
        const auto fill = [&](double passes, Bottleneck by) {
            if (work + constant * passes > most.seconds)
                most = {work + constant * passes, by, ratio(decodes, passes)};
        };
        const auto within = [&](double pass, double waits, Bottleneck by) {
            const double alone = work + std::max(0.0, constant) * decodes;  // each request in its own passes
            const double seconds =
                by_curve ? std::min(ratio(work * (pass + waits), pass - constant, alone), alone)
                         : work / std::max((pass - constant) / (pass + waits), 2.0 * least_work_share);
            if (by_latency && seconds > most.seconds) most = {seconds, by, decodes * pass / seconds};
        };
        fill(ratio(decodes, own.sequences), Bottleneck::sequences);
        fill(ratio(kv, own.kv_tokens), Bottleneck::kv_cache);
        within(planned.pass, followers_s, Bottleneck::itl);
        if (for_ttft < HUGE_VAL) within(for_ttft, 0.0, Bottleneck::ttft);
        return most;
    };
    if (by_curve) {
        // The limit lies on the first piece of the curve whose line does not reach it beyond its end.
        const auto& at_knot = times.by_batch.seconds;
        const double speed = ratio(w.taught, w.expected, 1.0);
        const double of_tokens = times.prompt_token * w.tokens + times.context_token * kv +
                                 own_passes * w.prompt_passes * at_knot.front();
        double from = 1.0;
        for (std::size_t knot = 0; knot + 1 < at_knot.size(); ++knot, from *= 2.0) {
            const double slope = (at_knot[knot + 1] - at_knot[knot]) / from;
            const Limited line =
                along(speed * (at_knot[knot] - slope * from), speed * (of_tokens + slope * decodes));
            if (line.batch <= 2.0 * from) return line;
        }
        return along(0.0, speed * (of_tokens + at_knot.back() / from * decodes));
    }
    const auto bent = [&](double constant, double rest) {
        const Limited line = along(constant, rest);
        const double peak = peak_batch();
        if (peak <= 0.0 || line.batch <= peak) return line;
        const double seen_load = ratio(line.seconds, slower * (rest + constant * decodes / seen_batch), 1.0);
        const double slope = std::min(
            constant / peak, hidden + curve_share * std::max(0.0, 1.0 - seen_load / known_load) * per_decode);
        // The steeper line keeps the bottleneck, so that a doubt does not change the headroom.
        const double steeper = along(constant - slope * peak, rest + slope * decodes).seconds;
        return Limited{std::clamp(steeper, line.seconds, max_doubt * line.seconds), line.by, line.batch};
    };
    double constant = fixed;
    const double spent = spent_share_of_fixed(w);
    double rest = w.busy + per_decode * w.cut - spent * fixed * (w.passes - own_passes * w.prompt_passes) +
                  spent * bends[0] * (decodes - w.first_bend) + spent * bends[1] * (decodes - w.second_bend);
    Limited least = bent(constant, rest);
    for (std::size_t i = 0; i < bends.size(); ++i) {
        constant += bends[i] * model::PassFit::bend_batches[i];
        rest -= spent * bends[i] * decodes;
        if (const Limited next = bent(constant, rest); next.seconds < least.seconds) least = next;
    }
    return least;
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
        w.first_bend = decode_passes * std::min(1.0, model::PassFit::bend_batches[0] / batch);
        w.second_bend = decode_passes * std::min(1.0, model::PassFit::bend_batches[1] / batch);
        w.busy += decode_passes / batch * model.for_decode()({0.0, 0.0, batch, batch * context});
    }
    return w;
}

}  // namespace dynaplan::plan::pipeline
