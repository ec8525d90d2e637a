#include "engines/engine_window.hpp"

#include <algorithm>
#include <cmath>
#include <utility>

namespace dynaplan::engines {

namespace {

constexpr double recent_share = 0.95;  // kept per window with new requests
constexpr double assumed_input_length = 1024.0;
constexpr double continuous_requests = 4.0;  // this many do not all finish before the next one starts
constexpr double longest_straddle_s = 1.0;   // of a pass that began before the window
constexpr double longest_transfer_s = 60.0;  // KV that stays in use for longer is a stale gauge
constexpr double usual_transfer_s = 1.0;     // of one request's KV from a prefill engine
constexpr double longest_deferral_s = 5.0;   // to compile a grammar, or to load KV from a cache
// Of the counted passes. The mean ITL exceeds the mean pass a little, because large batches take longer.
constexpr double miscounted_share = 0.85;
constexpr double share_smoothing = 0.2;  // per window
constexpr double busy_window_s = 10.0;   // spans the pauses between some requests
constexpr double span_windows = 10.0;    // the window that is left out of them then costs little
// llama.cpp prints 6 digits. Beyond this many windows since its start, its mean batch hides a single window.
constexpr double resolvable_windows = 10'000.0;

std::int64_t whole_count(double value) {
    constexpr double largest = 1e12;
    return value > 0.0 ? std::llround(std::clamp(value, 1.0, largest)) : 0;
}

void accumulate_counters(wire::Quantities& sum, double kept, const wire::Quantities& more) {
    for (std::size_t i = 0; i < wire::counter_quantities; ++i) {
        const auto q = static_cast<wire::Quantity>(i);
        if (more.has(q)) sum.set(q, kept * sum[q] + more[q]);
    }
}

// The requests that certainly wait for capacity.
double queued_in(const wire::Quantities& q) {
    return std::max(0.0, q[wire::Quantity::waiting] - q[wire::Quantity::deferred]);
}

double count_decodes(const WindowInput& in) {
    using enum wire::Quantity;
    const wire::Quantities& d = in.increase;
    if (!in.engine.itl_at_end)
        return d[d.has(decode_tokens) ? decode_tokens : itl_count] / std::max(1.0, in.now[accept_length]);
    const bool resolved = in.now.has(mean_batch) && in.now[passes] < resolvable_windows * d[passes];
    const double slots = resolved
                             ? in.now[mean_batch] * in.now[passes] - in.before[mean_batch] * in.before[passes]
                             : in.mean_running() * d[passes];
    return std::max(0.0, std::max(slots, d[passes]) - d[requests]);
}

ScheduledRequests mean_scheduled(const PassTotals& t) {
    ScheduledRequests s;
    s.sum_prefill_tokens = whole_count(quotient(t.prompt_tokens, t.passes));
    s.num_prefill_requests = s.sum_prefill_tokens > 0 ? whole_count(std::max(1.0, t.requests / t.passes)) : 0;
    s.sum_prefill_kv_tokens = whole_count(quotient(t.cached_tokens, t.passes));
    s.num_decode_requests = whole_count(quotient(t.decodes, t.passes));
    s.sum_decode_kv_tokens = whole_count(quotient(t.kv_tokens, t.passes));
    return s;
}

}  // namespace

std::optional<WindowWork> EngineWindow::advance(WindowInput in) {
    using enum wire::Quantity;
    counters_.repair(in);
    rate_ =
        std::max(quotient(in.increase[requests], in.elapsed), rate_ * std::exp(-in.elapsed / busy_window_s));
    accumulate_counters(recent_, in.increase[requests] > 0.0 ? recent_share : 1.0, in.increase);
    accumulate_counters(in.increase, 1.0, std::exchange(carried_, {}));
    unspent_s_ += in.elapsed;

    WindowWork work{count(in), {}};
    PassTotals& t = work.totals;
    const double queued = queue(in);
    const bool chunks = count_chunks(in, t);
    if (t.passes > 0.0) {
        const double seconds =
            chunks ? in.elapsed + quiet_s_ : busy_seconds(in, t, queued > 0.0 && in.before[waiting] > 0.0);
        t.pass_tokens = pass_tokens(in, t);
        fit_into_window(in, seconds, t);
        work.mean.wall_time = quotient(t.seconds, t.passes);
        work.mean.scheduled = mean_scheduled(t);
    } else {
        carried_ = in.increase;
        t = {};
    }
    t.running = in.now[running];
    busy_share_ += (std::min(1.0, quotient(t.seconds, in.elapsed)) - busy_share_) *
                   std::min(1.0, in.elapsed / busy_window_s);
    quiet_s_ = t.passes <= 0.0 && t.running > 0.0 ? quiet_s_ + in.elapsed : 0.0;
    // Gauges move only when a pass ends, so a long pass can span windows that look idle.
    unspent_s_ -= t.seconds;
    if (t.passes > 0.0 && !chunks) unspent_s_ = std::min(unspent_s_, longest_straddle_s);
    // Stale gauges explain requests without passes, unless the page has no counters at all.
    const bool stale =
        in.now.has(passes) || (in.increase.has(prompt_tokens) && t.running < continuous_requests);
    if (quiet_s_ > (stale ? in.engine.stale_gauges_s : 0.0) && queued <= 0.0) return std::nullopt;
    if (quiet_s_ > longest_transfer_s && queued <= 0.0) t.running = 0.0;
    since_pass_s_ = t.passes > 0.0 ? 0.0 : since_pass_s_ + in.elapsed;
    // A prefill engine keeps the KV of a finished request until a decode engine has read it.
    const bool holds_kv = !in.decodes && in.now[kv_usage] > 0.0 && since_pass_s_ < longest_transfer_s;
    const bool uncounted = holds_kv || (t.passes > 0.0 && in.engine.stale_gauges_s > 0.0);
    if (t.running <= 0.0) t.running = std::max(in.now[in_transit] + in.now[deferred], uncounted ? 1.0 : 0.0);
    work.mean.queued.num_prefill_requests = whole_count(queued);
    work.mean.queued.sum_prefill_tokens = whole_count(queued * input_length(in));
    return work;
}

// An ITL that is too long for the window has two causes. Each API server process of vLLM counts the passes of
// its own requests, so there were fewer passes. Or it holds the whole pause of a preempted request.
void EngineWindow::fit_into_window(const WindowInput& in, double seconds, PassTotals& t) {
    using enum wire::Quantity;
    const bool preempted = in.increase[preemptions] > 0.0;
    t.seconds = std::min({seconds, unspent_s_, preempted ? in.elapsed + quiet_s_ : HUGE_VAL});
    if (t.decodes > 0.0 && !in.engine.itl_at_end) {
        const double largest_batch = std::max({in.before[running] + t.requests, in.now[running], 1.0});
        const double fitting = preempted ? real_share_ : quotient(t.seconds, seconds, 1.0);
        const double least = std::min(1.0, std::max(1.0, t.decodes / largest_batch) / t.passes);
        const double share = fitting < miscounted_share ? std::max(fitting, least) : 1.0;
        real_share_ += share_smoothing * (share - real_share_);
        t.passes *= share;
    }
    if (in.kv_capacity > 0.0)
        t.kv_tokens = std::min(t.kv_tokens, t.passes * in.kv_capacity + t.shared_tokens * t.decodes);
}

// A lower bound of the token limit: the mean pass of some seconds. A prompt may be counted long after its
// first chunks, so the window with the most tokens is left out. Returns 0 between two such means.
double EngineWindow::pass_tokens(const WindowInput& in, const PassTotals& t) {
    using enum wire::Quantity;
    const wire::Quantities& d = in.increase;
    // vLLM counts only the passes that give some request a token.
    const bool all_counted =
        d.has(prefill_passes) || t.requests >= 2.0 * t.passes ||
        (t.decodes >= 2.0 * t.passes && std::min(in.before[running], in.now[running]) >= continuous_requests);
    if (!all_counted || !d.has(computed_tokens) || d[passes] + d[prefill_passes] <= 0.0) {
        span_ = {};
        return 0.0;
    }
    span_ = {span_.windows + 1.0, span_.passes + d[d.has(prefill_passes) ? prefill_passes : passes],
             span_.tokens + t.prompt_tokens, std::max(span_.most_tokens, t.prompt_tokens)};
    if (span_.windows < span_windows) return 0.0;
    const Span span = std::exchange(span_, {});
    return std::floor(quotient(span.tokens - span.most_tokens, span.passes));
}

// Deferred requests are a queue if they stay, and pile up. A shorter wait costs no GPU time, and says
// nothing about the limit of a batch. Nor does a pile that has grown beside an idle engine.
double EngineWindow::queue(const WindowInput& in) {
    using enum wire::Quantity;
    const bool idle = in.before[running] + in.now[running] + in.increase[requests] <= 0.0;
    starved_ = in.prefills && in.now[deferred] > 0.0 &&
               (starved_ || (idle && in.before[deferred] > 0.0 && in.now[deferred] > in.before[deferred]));
    if (starved_) return queued_in(in.now);
    const double rate = quotient(in.increase[requests], in.elapsed);
    const double usual = in.prefills ? rate_ * longest_deferral_s : rate * usual_transfer_s;
    return queued_in(in.now) +
           std::max(0.0, std::round(std::min(in.before[deferred], in.now[deferred]) - usual));
}

// vLLM counts no pass and no token of a long prompt until its first token, but its KV cache fills meanwhile.
// Returns whether the window's work was read from that.
bool EngineWindow::count_chunks(const WindowInput& in, PassTotals& t) {
    using enum wire::Quantity;
    const double growth =
        (in.now[kv_usage] - in.before[kv_usage]) * (in.kv_capacity > 0.0 ? in.kv_capacity : input_length(in));
    if (in.prefills && t.passes <= 0.0 && growth > 0.0 &&
        std::min(in.before[running], in.now[running]) > 0.0 && !in.now.has(prefill_passes)) {
        t = {.passes = 1.0, .prompt_tokens = growth};
        chunked_ += growth;
        return true;
    }
    if (t.prompt_tokens > 0.0)
        t.prompt_tokens = std::max(1.0, t.prompt_tokens - std::exchange(chunked_, 0.0));
    if (in.now[running] <= 0.0) chunked_ = 0.0;
    return false;
}

double EngineWindow::input_length(const WindowInput& in) const {
    using enum wire::Quantity;
    const double lifetime =
        quotient(in.now[prompt_tokens], in.now[requests], in.input_length.value_or(assumed_input_length));
    return std::max(1.0, quotient(recent_[prompt_tokens], recent_[requests], lifetime));
}

PassTotals EngineWindow::count(const WindowInput& in) {
    using enum wire::Quantity;
    const wire::Quantities& d = in.increase;
    PassTotals t;
    t.requests = d[requests];
    t.decodes = count_decodes(in);
    t.accept_length = std::max(in.now[accept_length], 1.0 + quotient(d[accepted_tokens], t.decodes));
    if (in.prefills) {
        // Cache hits and prompts are counted at different times, so only their recent ratio is usable.
        const double hits = std::min(1.0, quotient(recent_[cached_tokens], recent_[prompt_tokens]));
        t.prompt_tokens = d.has(computed_tokens) ? d[computed_tokens] : d[prompt_tokens] * (1.0 - hits);
        t.cached_tokens = std::max(0.0, d[prompt_tokens] - t.prompt_tokens);
    }
    // Separate prefill passes delay the next token just as a mixed pass does, and count as a part of it.
    t.passes = d.has(passes) ? d[passes] : t.decodes / in.mean_running();
    if (t.passes <= 0.0 && t.prompt_tokens > 0.0 && !in.engine.itl_at_end)
        t.passes = d.has(prefill_passes) ? d[prefill_passes] : t.requests;

    const double input = input_length(in);
    const double computed = recent_[computed_tokens];
    const double cached =
        std::max(recent_[cached_tokens],
                 d.has(computed_tokens) && in.prefills ? recent_[prompt_tokens] - computed : 0.0);
    const double output = quotient(recent_[itl_count] + recent_[accepted_tokens], recent_[requests]);
    context_.observe(in, {input, std::min(input, quotient(cached, recent_[requests])), output});
    t.kv_tokens = t.decodes * (context_.tokens() > 0.0 ? context_.tokens() : input);
    t.shared_tokens = context_.shared();
    t.sequences = std::max(1.0, quotient(recent_[samples], recent_[sampled]));
    return t;
}

// Summed over the requests. vLLM counts it when a request ends, which is late unless the engine only
// prefills.
double EngineWindow::prefill_seconds(const WindowInput& in, const PassTotals& t) const {
    // Without streaming, older SGLang's TTFT also covers the first decode passes, which its ITL then omits.
    const auto prefill_only = [](const wire::Quantities& q) {
        const double early =
            q.has(wire::Quantity::request_itl_seconds)
                ? 0.0
                : std::max(0.0, q[wire::Quantity::decode_tokens] - q[wire::Quantity::itl_count]);
        const double decoding =
            early * quotient(q[wire::Quantity::itl_seconds], q[wire::Quantity::itl_count]);
        return std::max(0.0,
                        q[wire::Quantity::prefill_seconds] - q[wire::Quantity::queue_seconds] - decoding);
    };
    if (!in.prefills) return 0.0;
    if (recent_[wire::Quantity::itl_count] <= 0.0 || !in.increase.has(wire::Quantity::prefill_count))
        return prefill_only(in.increase) *
               std::min(1.0, quotient(t.prompt_tokens + t.cached_tokens,
                                      in.increase[wire::Quantity::prompt_tokens], 1.0));
    return quotient(prefill_only(recent_), recent_[wire::Quantity::prefill_count]) *
           (t.prompt_tokens + t.cached_tokens) / input_length(in);
}

// An engine that always has requests is always busy. If its ITL covers clearly less of that time, it is too
// low, and this returns by what factor.
double EngineWindow::timed_share(const WindowInput& in, const PassTotals& t, double itl_s) {
    using enum wire::Quantity;
    constexpr double least_share = 0.8;  // passes that straddle two windows explain the rest
    constexpr double jump_factor = 1.4;
    constexpr double memory_s = 3.0 * busy_window_s;
    if (std::min(in.before[running], in.now[running]) >= continuous_requests && t.decodes >= t.passes &&
        in.increase[passes] > 0.0) {
        const double kept = std::exp(-in.elapsed / memory_s);
        continuous_s_ = kept * continuous_s_ + in.elapsed;
        timed_s_ = kept * timed_s_ + itl_s * t.passes;
        // An ITL that jumps while the passes keep their pace has a new error.
        const auto differs = [](double factor) { return std::max(factor, 1.0 / factor) > jump_factor; };
        const double pace_s = in.elapsed / t.passes;
        if (differs(itl_s / last_.itl_s) && !differs(pace_s / last_.pace_s))
            timed_s_ = continuous_s_ * std::min(1.0, itl_s / pace_s);
        last_ = {itl_s, pace_s};
    }
    const double share = quotient(timed_s_, continuous_s_);
    return continuous_s_ >= busy_window_s / 2.0 && share > 0.0 && share < least_share ? share : 1.0;
}

// Returns 0 if the page has no time for the passes.
double EngineWindow::busy_seconds(const WindowInput& in, const PassTotals& t, bool queued) {
    const wire::Quantities& d = in.increase;
    const double running = std::min(in.before[wire::Quantity::running], in.now[wire::Quantity::running]);
    const bool continuous = queued || running >= continuous_requests || running > t.requests;
    // An ITL that is late, or the mean of all ranks, is not the pass time of this window and rank.
    const bool own_itl = !in.engine.itl_at_end && in.now.has(wire::Quantity::itl_count);
    // Nor is one that leaves out the pass of the request's own prompt.
    const bool own_prompt_passes =
        d[wire::Quantity::prefill_passes] > 0.0 && !in.mixes && !d.has(wire::Quantity::gpu_seconds);
    if ((!own_itl || own_prompt_passes) && continuous && d[wire::Quantity::passes] > 0.0) {
        step_s_ = quotient(in.elapsed + quiet_s_, t.passes);
    } else {
        const double itl_s =
            quotient(d[wire::Quantity::itl_seconds] * std::max(1.0, in.now[wire::Quantity::accept_length]),
                     d[wire::Quantity::itl_count]);
        if (d[wire::Quantity::itl_count] > 0.0) step_s_ = itl_s / timed_share(in, t, itl_s);
    }
    // While some request decodes, the time between its tokens includes all prefill.
    const double decoding = step_s_ * std::min(t.passes, t.decodes);
    if (d[wire::Quantity::gpu_seconds] > 0.0) return std::max(decoding, d[wire::Quantity::gpu_seconds]);
    const bool timed = t.decodes > 0.0 ? step_s_ > 0.0 : d.has(wire::Quantity::prefill_seconds);
    if (!timed && continuous) return in.elapsed + quiet_s_;
    if (!timed && !d.has(wire::Quantity::decode_tokens)) return 0.0;
    if (continuous && t.decodes >= t.passes) return decoding;
    // A prompt that finds the engine busy counts for one more pass: vLLM and SGLang schedule a pass ahead,
    // and passes with prompts are the long ones.
    const bool mixed = in.prefills && t.decodes > 0.0 && !in.engine.itl_at_end;
    const double prompts = t.requests * (1.0 + (mixed ? busy_share_ : 0.0));
    const double all_passes =
        t.passes + (own_prompt_passes && t.decodes > 0.0 ? d[wire::Quantity::prefill_passes] : 0.0);
    double concurrency = std::max(1.0, quotient(t.decodes + prompts, all_passes));
    // Prefill passes with more prompts take longer, so a prompt shares its time with more than the mean. This
    // is the excess for Poisson arrivals; behind a queue, passes are all full.
    if (t.decodes <= 0.0 && !queued) concurrency += (concurrency - 1.0) / concurrency;
    return (step_s_ * t.decodes + prefill_seconds(in, t)) / concurrency;
}

}  // namespace dynaplan::engines
