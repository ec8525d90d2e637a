// The ways in which the FPMs of real engines differ from an exact account of their work. Each is a switch,
// and all are off by default.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "core/fpm.hpp"

namespace dynaplan::sim {

struct Dialect {
    // A timer sends an all-zero heartbeat after each interval without an FPM, even during a long pass or
    // while the engine is stuck.
    bool timer_heartbeats = false;
    // The model card advertises at least this max_num_batched_tokens. The engine keeps its own limit.
    std::int64_t card_batched_tokens = 0;
    // Rank 0 reports the queues of all ranks of its worker, and the other ranks report none.
    bool queue_on_rank_zero = false;
    // A decode worker reports requests that it has not admitted yet as queued prefill.
    bool decode_backlog_as_prefill = false;
    // The ranks of a worker start each pass together and wait for the slowest. An idle rank reports an empty
    // pass of that duration. This is the only switch that changes latencies.
    bool ranks_in_step = false;
    bool unreported_queues = false;
    bool zero_variances = false;
    // The share of a pass that wall_time covers. Below 1, the engine reports GPU time only.
    double wall_time_share = 1.0;
};

inline constexpr std::string_view dialect_names = "exact, vllm, sglang, trtllm";
std::optional<Dialect> dialect_named(std::string_view name);

// Applies the switches that need nothing but the FPM itself.
void distort(const Dialect& dialect, ForwardPass& pass);

// Adds `other` to `queue`, pooling the variances.
void merge(QueuedRequests& queue, const QueuedRequests& other);

}  // namespace dynaplan::sim
