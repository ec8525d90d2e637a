#include "sim/dialect.hpp"

namespace dynaplan::sim {

namespace {

struct Group {
    std::int64_t count = 0;
    std::int64_t sum = 0;
    double variance = 0.0;
};

double pooled_variance(const Group& a, const Group& b) {
    if (a.count == 0 || b.count == 0) return a.variance + b.variance;
    const auto count_a = static_cast<double>(a.count);
    const auto count_b = static_cast<double>(b.count);
    const double share = count_a / (count_a + count_b);
    const double gap = static_cast<double>(a.sum) / count_a - static_cast<double>(b.sum) / count_b;
    return share * a.variance + (1.0 - share) * (b.variance + share * gap * gap);
}

Group prefill_of(const QueuedRequests& q) {
    return {q.num_prefill_requests, q.sum_prefill_tokens, q.var_prefill_length};
}
Group decode_of(const QueuedRequests& q) {
    return {q.num_decode_requests, q.sum_decode_kv_tokens, q.var_decode_kv_tokens};
}

}  // namespace

std::optional<Dialect> dialect_named(std::string_view name) {
    if (name == "exact") return Dialect{};
    if (name == "vllm") return Dialect{.timer_heartbeats = true, .decode_backlog_as_prefill = true};
    if (name == "sglang") {
        // The card holds SGLang's default max_prefill_tokens. The share of GPU time is an assumption.
        return Dialect{.timer_heartbeats = true,
                       .card_batched_tokens = 16'384,
                       .ranks_in_step = true,
                       .wall_time_share = 0.9};
    }
    if (name == "trtllm") {
        return Dialect{.timer_heartbeats = true,
                       .queue_on_rank_zero = true,
                       .ranks_in_step = true,
                       .zero_variances = true};
    }
    return std::nullopt;
}

void distort(const Dialect& dialect, ForwardPass& pass) {
    pass.wall_time *= dialect.wall_time_share;
    if (dialect.unreported_queues) pass.queued = {};
    if (dialect.zero_variances) {
        pass.scheduled.var_prefill_length = pass.scheduled.var_decode_kv_tokens = 0.0;
        pass.queued.var_prefill_length = pass.queued.var_decode_kv_tokens = 0.0;
    }
}

void merge(QueuedRequests& queue, const QueuedRequests& other) {
    queue.var_prefill_length = pooled_variance(prefill_of(queue), prefill_of(other));
    queue.var_decode_kv_tokens = pooled_variance(decode_of(queue), decode_of(other));
    queue.num_prefill_requests += other.num_prefill_requests;
    queue.sum_prefill_tokens += other.sum_prefill_tokens;
    queue.num_decode_requests += other.num_decode_requests;
    queue.sum_decode_kv_tokens += other.sum_decode_kv_tokens;
}

}  // namespace dynaplan::sim
