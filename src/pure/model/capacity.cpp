#include "model/capacity.hpp"

#include <algorithm>
#include <cmath>

#include "model/estimate.hpp"

namespace dynaplan::model {

namespace {

// A count of requests from a quotient of tokens, saturating where a double passes what an integer holds.
std::int64_t truncated(double x) {
    constexpr double limit = 9.0e18;
    if (!(x > 0.0)) return 0;
    return x >= limit ? static_cast<std::int64_t>(limit) : static_cast<std::int64_t>(x);
}

// The largest batch of 2 to `most` that fits, or 1. No batch fits once a smaller one does not.
template <class Fits>
std::int64_t largest_batch(std::int64_t most, const Fits& fits) {
    std::int64_t good = 1;
    std::int64_t bad = std::max<std::int64_t>(1, most) + 1;
    while (bad - good > 1) {
        const std::int64_t middle = good + (bad - good) / 2;
        (fits(middle) ? good : bad) = middle;
    }
    return good;
}

}  // namespace

Capacity prefill_capacity(const Fit& fit, const PrefillLoad& load) {
    const double tokens = load.isl * (1.0 - load.kv_hit_rate);
    if (!fit.accepted() || !(tokens > 0.0)) return {};
    const auto chunk = load.max_num_batched_tokens.value_or(0);
    const double wall = chunk > 0 ? time_to_prefill(fit, tokens, chunk, 0.0) : fit(tokens);
    const double ttft_ms = 1000.0 * wall;
    return {1.0 / wall, ttft_ms, 0.0, ttft_ms <= load.ttft_target.count()};
}

Capacity decode_capacity(const Fit& fit, const DecodeLoad& load) {
    const double context = load.context_length;
    if (!fit.accepted() || !(context > 0.0) || !(load.osl > 0.0) || !(load.itl_target.count() > 0.0))
        return {};

    std::int64_t batch_max = decode_batch_unknown;
    if (load.max_kv_tokens.value_or(0) > 0) {
        batch_max = std::max<std::int64_t>(1, truncated(static_cast<double>(*load.max_kv_tokens) / context));
    } else if (load.max_observed_kv > 0) {
        batch_max = std::max<std::int64_t>(1, truncated(static_cast<double>(load.max_observed_kv) / context));
    }
    if (load.max_num_seqs.value_or(0) != 0) batch_max = std::min(batch_max, *load.max_num_seqs);

    const auto wall = [&](std::int64_t batch) {
        const auto b = static_cast<double>(batch);
        return fit(b, b * context);
    };
    const double passes = load.osl / load.tokens_per_pass;
    const auto capacity = [&](std::int64_t batch, bool met) {
        const double w = wall(batch);
        return Capacity{static_cast<double>(batch) / (passes * w), 0.0, 1000.0 * w / load.tokens_per_pass,
                        met};
    };
    const double target = load.itl_target.count() * load.tokens_per_pass;  // of a pass
    if (1000.0 * wall(1) > target) return capacity(1, false);
    return capacity(largest_batch(batch_max, [&](std::int64_t b) { return 1000.0 * wall(b) <= target; }),
                    true);
}

Capacity agg_capacity(const Fit& fit, const AggLoad& load) {
    constexpr std::int64_t batch_unknown = 1024;
    const std::int64_t chunk = load.max_num_batched_tokens.value_or(0);
    if (!fit.accepted() || chunk <= 0 || !(load.isl > 0.0) || !(load.osl > 0.0)) return {};
    const double computed_share = 1.0 - load.kv_hit_rate;
    const double tokens = load.isl * computed_share;  // of a prompt, that are computed
    const double context = load.isl + load.osl / 2.0;
    const double passes = load.osl / load.tokens_per_pass;  // that a request takes part in
    const double prompt_divisor = std::max(1.0, passes);    // its prompt is spread over them

    std::int64_t hard = batch_unknown;
    if (load.max_kv_tokens.value_or(0) != 0) {
        hard = std::max<std::int64_t>(
            1, truncated(static_cast<double>(*load.max_kv_tokens) / std::max(1.0, context)));
    }
    if (load.max_num_seqs.value_or(0) != 0) hard = std::min(hard, *load.max_num_seqs);
    const auto balanced = [&](std::int64_t b) { return tokens / static_cast<double>(chunk - b) <= passes; };
    const std::int64_t batch_max = largest_batch(std::min(hard, chunk - 1), balanced);

    const auto at = [&](std::int64_t batch) {
        const auto b = static_cast<double>(batch);
        const auto mbt = static_cast<double>(chunk);
        const double kv = b * context;
        const double wall = fit(std::min(b * tokens / prompt_divisor, mbt), kv);
        const double queued = std::trunc(std::min(b * load.isl / prompt_divisor, mbt));
        const double ttft_ms =
            1000.0 * time_to_prefill(fit, (queued + load.avg_isl) * computed_share, chunk, std::trunc(kv));
        const double itl_ms = 1000.0 * wall / load.tokens_per_pass;
        const bool met = ttft_ms <= load.ttft_target.count() && itl_ms <= load.itl_target.count();
        return Capacity{b / (passes * wall), ttft_ms, itl_ms, met};
    };
    if (const Capacity smallest = at(1); !smallest.sla_met) return smallest;
    return at(largest_batch(batch_max, [&](std::int64_t b) { return at(b).sla_met; }));
}

}  // namespace dynaplan::model
