#include "engines/engine_counters.hpp"

#include <cmath>

namespace dynaplan::engines {

namespace {

constexpr double tolerable_rounding = 0.2;  // of a window
constexpr double precise_steps = 10.0;
constexpr double overdue_steps = 3.0;       // without a step for this long, the engine hangs
constexpr double least_decode_share = 0.1;  // of a busy window; the prefill time is only an estimate

// SGLang's /health computes one token, which only the scheduler counts.
void drop_probes(WindowInput& in) {
    using enum wire::Quantity;
    wire::Quantities& d = in.increase;
    if (d[admitted] <= 0.0 || !in.now.has(computed_tokens) || in.now[running] > d[admitted] ||
        std::max(d[prompt_tokens], d[decode_tokens]) > d[admitted])
        return;
    for (std::optional<double>& count : d.values) {
        if (count) count = 0.0;
    }
}

// With mixed chunks, SGLang counts a pass with a prompt as prefill alone, and omits its decoded tokens. They
// still have an ITL.
void count_mixed_passes(WindowInput& in) {
    using enum wire::Quantity;
    constexpr double omitted_factor = 1.02;  // otherwise, the scheduler counts more tokens than clients get
    const double tokens = in.now[decode_tokens];
    if (!in.now.has(decode_tokens) || in.now[itl_count] <= omitted_factor * tokens + in.now[running]) return;
    wire::Quantities& d = in.increase;
    in.mixes = true;
    d.set(passes, d[passes] + d[prefill_passes]);
    d.set(decode_tokens, d[itl_count]);
}

// No prompt is longer than the cache. The excess would pass for cache hits.
void drop_impossible_prompts(WindowInput& in) {
    using enum wire::Quantity;
    wire::Quantities& d = in.increase;
    const double prompts = d[requests] + in.before[running] + in.now[running] + 1.0;
    if (in.kv_capacity > 0.0 && d.has(requests) && d[prompt_tokens] > prompts * in.kv_capacity)
        d.set(prompt_tokens, d[requests] * quotient(in.before[prompt_tokens], in.before[requests]));
}

// For an engine without a request counter. Without a configured length, this is a lower bound.
double estimate_requests(const WindowInput& in) {
    using enum wire::Quantity;
    const double tokens = in.increase[prompt_tokens];
    if (in.input_length || tokens <= 0.0) return quotient(tokens, in.input_length.value_or(0.0));
    const double finished = std::ceil(quotient(in.increase[itl_count], in.now[longest_context]));
    return std::max({1.0, std::ceil(quotient(tokens, in.now[longest_context])),
                     in.now[running] - in.before[running] + finished});
}

// For an engine that shows the time of its last pass, and counts tokens when their request ends. Its gauges
// keep the values of the last pass while it is idle.
void count_from_pass_time(WindowInput& in) {
    using enum wire::Quantity;
    wire::Quantities& d = in.increase;
    // A prefill engine ends a request at once, and only then counts its time.
    if (!in.decodes) return d.set(computed_tokens, std::max(0.0, d[prompt_tokens] - d[cached_tokens]));
    const double hits = std::min(1.0, quotient(in.now[cached_tokens], in.now[prompt_tokens]));
    if (d.has(computed_tokens)) d.set(prompt_tokens, quotient(d[computed_tokens], 1.0 - hits));
    double busy = in.now[pass_seconds] != in.before[pass_seconds] ? in.elapsed : 0.0;
    if (in.now[running] <= d[requests] && d.has(itl_seconds))
        busy = std::min(busy, d[itl_seconds] + d[prefill_seconds]);
    // The shorter of two passes is more likely to be without a prompt.
    const double pass =
        std::min(in.now[pass_seconds], in.before[pass_seconds] > 0.0 ? in.before[pass_seconds] : HUGE_VAL);
    const double prompts = quotient(d[prompt_tokens] * in.now[prefill_seconds], in.now[prompt_tokens]);
    const double decoding = std::max(least_decode_share * busy, busy - (in.prefills ? prompts : 0.0));
    d.set(passes, busy > 0.0 ? quotient(decoding, pass) + d[prefill_passes] : 0.0);
    d.set(gpu_seconds, busy);
    d.set(itl_count, d[passes] * in.mean_running() * std::max(1.0, in.now[accept_length]));
    d.set(itl_seconds, busy * in.mean_running());
}

}  // namespace

void EngineCounters::repair(WindowInput& in) {
    using enum wire::Quantity;
    drop_probes(in);
    drop_impossible_prompts(in);
    count_mixed_passes(in);
    if (!in.now.has(requests) && in.now.has(admitted)) in.increase.set(requests, in.increase[admitted]);
    if (in.now.has(pass_seconds)) count_from_pass_time(in);
    if (in.engine.digits > 0) smooth(in);
    if (in.engine.itl_at_end) in.increase.set(requests, estimate_requests(in));
}

// The running requests show the work of a window. The counters give its proportions, over a longer time.
void EngineCounters::smooth(WindowInput& in) {
    using enum wire::Quantity;
    wire::Quantities& d = in.increase;
    const double step =
        std::pow(10.0, std::floor(std::log10(std::max(1.0, in.now[passes]))) + 1.0 - in.engine.digits);
    if (!anchor_) {
        const double pass = quotient(in.now[itl_seconds], in.now[itl_count]);
        if (step <= 1.0 || step * pass <= tolerable_rounding * in.elapsed) return;
        anchor_ = span_ = in.now;
    }
    const bool precise = in.now[passes] - (*anchor_)[passes] >= precise_steps * step &&
                         in.now[itl_seconds] > (*anchor_)[itl_seconds] &&
                         in.now[itl_count] > (*anchor_)[itl_count];
    if (d[passes] > 0.0) unconfirmed_ = 0.0;
    if (precise) {
        for (std::size_t i = 0; i < wire::counter_quantities; ++i) {
            const auto q = static_cast<wire::Quantity>(i);
            span_.set(q, in.now[q] - (*anchor_)[q]);
        }
        anchor_ = in.now;
    }
    const double decoding = in.elapsed * (in.before[running] + in.now[running]) / 2.0;
    const double share = unconfirmed_ < overdue_steps * step ? quotient(decoding, span_[itl_seconds]) : 0.0;
    for (const wire::Quantity q : {itl_count, itl_seconds, prompt_tokens, prefill_seconds})
        d.set(q, share * span_[q]);
    d.set(passes, d[itl_count] / in.mean_running());
    unconfirmed_ += d[passes];
}

}  // namespace dynaplan::engines
