#include "wire/metrics/engine_table.hpp"

#include <array>
#include <limits>

namespace dynaplan::wire {

namespace engine_table {
namespace {

using enum Quantity;
using enum SeriesRow::Use;

// The Rust frontend creates a rank's request series with its first request, and may have no pass counter.
constexpr auto vllm_rows = std::to_array<SeriesRow>({
    {running, required, "num_requests_running"},
    {waiting, required, "num_requests_waiting"},
    {deferred, optional, "num_requests_waiting_by_reason", "reason", "deferred"},
    {awake, optional, "engine_sleep_state", "sleep_state", "awake"},
    {passes, optional, "iteration_tokens_total_count"},
    {itl_count, once_used, "inter_token_latency_seconds_count"},
    {itl_count, fallback, "time_per_output_token_seconds_count"},
    {itl_seconds, once_used, "inter_token_latency_seconds_sum"},
    {itl_seconds, fallback, "time_per_output_token_seconds_sum"},
    {requests, once_used, "time_to_first_token_seconds_count"},
    {requests, fallback, "request_success_total"},
    {accepted_tokens, optional, "spec_decode_num_accepted_tokens_total"},
    {ttft_seconds, optional, "time_to_first_token_seconds_sum"},
    {ttft_bucket, optional, "time_to_first_token_seconds_bucket"},
    {request_itl_seconds, optional, "request_time_per_output_token_seconds_sum"},
    {request_itl_bucket, optional, "request_time_per_output_token_seconds_bucket"},
    {samples, optional, "request_params_n_sum"},
    {sampled, optional, "request_params_n_count"},
    {ended, optional, "request_generation_tokens_count"},
    {ended_tokens, optional, "request_generation_tokens_sum"},
    {preemptions, optional, "num_preemptions_total"},
    {errors, unprefixed, "http_requests_total", "status", "5"},
    {answers, unprefixed, "http_requests_total", "status", "2", true},
    {ended_answers, unprefixed, "http_response_size_bytes_count"},
    {pauses, unprefixed, "http_requests_total", "handler", "/pause"},
    {resumes, unprefixed, "http_requests_total", "handler", "/resume"},
    {resumes, unprefixed, "http_requests_total", "handler", "/wake_up"},
    {open_files, unprefixed, "process_open_fds"},
    {prompt_tokens, once_used, "prompt_tokens_total"},
    {computed_tokens, optional, "prompt_tokens_by_source_total", "source", "local_compute"},
    {cached_tokens, optional, "prefix_cache_hits_total"},
    {cached_tokens, fallback, "gpu_prefix_cache_hits_total"},
    {prefill_seconds, optional, "request_prefill_time_seconds_sum"},
    {prefill_count, optional, "request_prefill_time_seconds_count"},
    {kv_usage, optional, "kv_cache_usage_perc"},
    {kv_usage, fallback, "gpu_cache_usage_perc"},
    {kv_capacity, optional, cache_info},
});

// SGLang creates a counter with its first increase. Without its HTTP server, only the scheduler's series
// exist.
constexpr auto sglang_rows = std::to_array<SeriesRow>({
    {running, required, "num_running_reqs"},
    {waiting, required, "num_queue_reqs"},
    {waiting, optional, "num_decode_prealloc_queue_reqs"},
    {in_transit, optional, "num_prefill_bootstrap_queue_reqs"},
    {in_transit, optional, "num_prefill_prealloc_queue_reqs"},
    {in_transit, optional, "num_prefill_inflight_queue_reqs"},
    {in_transit, optional, "num_decode_transfer_queue_reqs"},
    {in_transit, optional, "num_grammar_queue_reqs"},
    {passes, optional, "cuda_graph_passes_total", "mode", "decode"},
    {prefill_passes, optional, "cuda_graph_passes_total", "mode", "prefill"},
    {gpu_seconds, optional, "forward_execution_seconds_total"},
    {gpu_seconds, fallback, "gpu_execution_seconds_total"},
    {itl_count, optional, "inter_token_latency_seconds_count"},
    {itl_seconds, optional, "inter_token_latency_seconds_sum"},
    {decode_tokens, optional, "realtime_tokens_total", "mode", "decode"},
    {requests, optional, "time_to_first_token_seconds_count"},
    {requests, fallback, "num_requests_total"},
    {admitted, optional, "queue_time_seconds_count"},
    {ttft_seconds, optional, "time_to_first_token_seconds_sum"},
    {ttft_bucket, optional, "time_to_first_token_seconds_bucket"},
    {unstreamed, optional, "time_to_first_token_seconds_count", "is_streaming", "false"},
    {request_itl_seconds, optional, "request_time_per_output_token_seconds_sum"},
    {request_itl_bucket, optional, "request_time_per_output_token_seconds_bucket"},
    {completed, optional, "request_time_per_output_token_seconds_count"},
    {ended, optional, "generation_tokens_histogram_count"},
    {ended_tokens, optional, "generation_tokens_histogram_sum"},
    {preemptions, optional, "num_retracted_requests_total"},
    {errors, optional, "http_responses_total", "status_code", "503"},
    {errors, optional, "http_responses_total", "status_code", "429"},
    {answers, optional, "http_responses_total", "status_code", "2", true},
    {refusals, optional, "http_responses_total", "status_code", "400", true},
    {aborts, optional, "num_aborted_requests_total"},
    {open_requests, optional, "http_requests_active", "", "", true},
    {prompt_tokens, optional, "realtime_tokens_total", "mode", "prefill"},
    {prompt_tokens, fallback, "prompt_tokens_total"},
    {computed_tokens, optional, "realtime_tokens_total", "mode", "prefill_compute"},
    {cached_tokens, optional, "cached_tokens_total"},
    {prefill_seconds, optional, "time_to_first_token_seconds_sum"},
    {prefill_count, optional, "time_to_first_token_seconds_count"},
    {queue_seconds, optional, "queue_time_seconds_sum"},
    {kv_tokens, optional, "num_used_tokens"},
    {kv_usage, optional, "token_usage"},
    {kv_capacity, optional, "max_total_num_tokens"},
    {context_length, optional, "context_len"},
    {max_sequences, optional, "max_running_requests_under_SLO"},
    {accept_length, optional, "spec_accept_length"},
});

// Request series move when a request ends, and gauges when a pass ends. Each appears with its first value.
constexpr auto trtllm_rows = std::to_array<SeriesRow>({
    {running, once_used, "num_generation_requests"},
    {running, optional, "num_context_requests"},
    {running, fallback, "num_requests_running"},
    {waiting, once_used, "num_requests_waiting"},
    {pass_seconds, once_used, "iteration_latency_seconds"},
    {prefill_passes, optional, "prefill_batch_tokens_count"},
    {itl_count, optional, "generation_tokens_total"},
    {itl_seconds, optional, "request_decode_time_seconds_sum"},
    {requests, optional, "time_to_first_token_seconds_count"},
    {requests, fallback, "request_success_total"},
    {ttft_seconds, optional, "time_to_first_token_seconds_sum"},
    {ttft_bucket, optional, "time_to_first_token_seconds_bucket"},
    {request_itl_seconds, optional, "time_per_output_token_seconds_sum"},
    {request_itl_bucket, optional, "time_per_output_token_seconds_bucket"},
    {errors, optional, "request_error_total", "http_code", "503"},
    {errors, optional, "request_error_total", "http_code", "429"},
    {prompt_tokens, optional, "prompt_tokens_total"},
    {computed_tokens, optional, "prefill_batch_tokens_sum"},
    {cached_tokens, optional, "prompt_cached_tokens_total"},
    {prefill_seconds, optional, "request_prefill_time_seconds_sum"},
    {prefill_count, optional, "request_prefill_time_seconds_count"},
    {kv_usage, optional, "kv_cache_utilization"},
    {kv_blocks, optional, "kv_cache_max_blocks"},
    {block_tokens, optional, "kv_cache_tokens_per_block"},
    {max_sequences, optional, "max_num_active_requests"},
    {max_pass_tokens, optional, "max_num_tokens_runtime"},
    {accept_length, optional, "spec_decode_acceptance_length"},
    {awake, optional, "model_config_info"},
});

constexpr auto llama_rows = std::to_array<SeriesRow>({
    {running, required, "requests_processing"},
    {waiting, required, "requests_deferred"},
    {passes, required, "n_decode_total"},
    {itl_count, required, "tokens_predicted_total"},
    {itl_seconds, required, "tokens_predicted_seconds_total"},
    {prompt_tokens, required, "prompt_tokens_total"},
    {prefill_seconds, required, "prompt_seconds_total"},
    {mean_batch, optional, "n_busy_slots_per_decode"},
    {longest_context, optional, "n_tokens_max"},
    {longest_context, fallback, "n_past_max"},
});

// NIM 2 serves the page of its backend instead.
constexpr auto nim_rows = std::to_array<SeriesRow>({
    {running, required, "num_requests_running"},
    {waiting, required, "num_requests_waiting"},
    {itl_count, once_used, "time_per_output_token_seconds_count"},
    {itl_seconds, once_used, "time_per_output_token_seconds_sum"},
    {requests, once_used, "time_to_first_token_seconds_count"},
    {ttft_seconds, optional, "time_to_first_token_seconds_sum"},
    {ttft_bucket, optional, "time_to_first_token_seconds_bucket"},
    {prompt_tokens, once_used, "prompt_tokens_total"},
    {kv_usage, optional, "gpu_cache_usage_perc"},
    {max_sequences, optional, "num_request_max"},
});

constexpr auto engines = std::to_array<EngineTraits>({
    {"vLLM", vllm_rows, "vllm", "engine"},
    {.name = "SGLang",
     .rows = sglang_rows,
     .prefix = "sglang",
     .rank_label = "dp_rank",
     .stale_gauges_s = 35.0,
     .decode_has_ttft = true,
     .counts_preemption_at_once = true},
    {.name = "TensorRT-LLM",
     .rows = trtllm_rows,
     .prefix = "trtllm",
     .rank_label = "dp_rank",
     .separator = "_",
     .remedy =
         "use TensorRT-LLM 1.3.0rc12 or later, and start trtllm-serve with enable_iter_perf_stats: true",
     .stale_gauges_s = std::numeric_limits<double>::infinity()},
    {.name = "llama.cpp", .rows = llama_rows, .prefix = "llamacpp", .itl_at_end = true, .digits = 6},
    {"NIM", nim_rows, "", "", ""},
});

}  // namespace
}  // namespace engine_table

std::span<const EngineTraits> known_engines() { return engine_table::engines; }

}  // namespace dynaplan::wire
