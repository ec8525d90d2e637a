// Describes each inference server in one table: which series its metrics page has, and what they mean.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>

namespace dynaplan::wire {

enum class Quantity : std::uint8_t {
    // Counters.
    passes,
    prefill_passes,  // not included in `passes`
    gpu_seconds,
    itl_count,
    itl_seconds,
    decode_tokens,
    accepted_tokens,  // draft tokens; not included in `itl_count`
    requests,
    admitted,             // requests that the scheduler has seen, health probes included
    ttft_seconds,         // summed over `requests`
    ttft_bucket,          // kept apart, by upper bound
    unstreamed,           // of `requests`, if their first token is late; left out of the TTFT
    request_itl_seconds,  // the mean ITL of each request, summed over those that ended
    request_itl_bucket,
    samples,  // the parameter n, summed over the `sampled` requests
    sampled,
    ended,         // sequences that ran to their end,
    ended_tokens,  // and their output
    completed,     // of `ended`, if that includes the aborted ones
    preemptions,
    errors,         // responses that may be rejections
    answers,        // to requests for tokens, also if the client left or the stream held an error
    refusals,       // to such requests: they were invalid, or the client left before the first token
    aborts,         // requests whose client left at any time
    ended_answers,  // of any kind; its presence shows that an answer counts only when it ends
    pauses,         // calls that stop the scheduler,
    resumes,        // and that start it again
    prompt_tokens,  // including cached ones
    computed_tokens,
    cached_tokens,
    prefill_seconds,  // summed over requests
    prefill_count,    // the requests that prefill_seconds covers
    queue_seconds,    // included in prefill_seconds
    // Gauges.
    running,
    waiting,
    deferred,    // included in `waiting`; for a transfer, a grammar, an adapter or a slot
    in_transit,  // neither running nor waiting for capacity, such as in a KV transfer
    awake,
    open_files,     // of the HTTP server, its connections included
    open_requests,  // for tokens; not counted as answers yet
    pass_seconds,   // of the last pass
    kv_usage,       // 0 to 1
    kv_tokens,
    kv_capacity,
    kv_blocks,
    block_tokens,
    max_sequences,
    max_pass_tokens,
    context_length,
    accept_length,
    mean_batch,  // since the engine started
    longest_context,
};
inline constexpr auto counter_quantities = static_cast<std::size_t>(Quantity::running);
inline constexpr auto all_quantities = static_cast<std::size_t>(Quantity::longest_context) + 1;

// Rows of one quantity are added up.
struct SeriesRow {
    enum class Use : std::uint8_t {
        required,
        once_used,  // required, but may be absent until the engine has counted something
        optional,
        fallback,    // counts only if no earlier row is on the page
        unprefixed,  // optional, from the engine's HTTP server
    };
    Quantity quantity{};
    Use use{};
    std::string_view name;
    std::string_view label{};  // selects the series whose label starts with `value`
    std::string_view value{};
    bool of_token_routes = false;  // selects only the POST requests that generate tokens
};

struct EngineTraits {
    std::string_view name;
    std::span<const SeriesRow> rows;
    std::string_view prefix;  // of its metrics, without the separator
    std::string_view rank_label{};
    std::string_view separator = ":";  // after the prefix, as the engine writes it
    std::string_view remedy = "check the engine's version, and that no proxy filters its metrics";
    double stale_gauges_s = 0.0;  // how long the gauges can still show requests on an idle engine
    bool itl_at_end = false;      // ITL is counted only when a request ends
    bool decode_has_ttft =
        false;       // a decode engine gets each request at once, and so measures its whole TTFT
    int digits = 0;  // significant digits of its counters; 0: exact
    bool counts_preemption_at_once = false;  // and not with the request's next token
};

// Counted for the whole server, and also before its engine has seen a request.
constexpr bool of_http_server(Quantity q) {
    return (q >= Quantity::errors && q <= Quantity::resumes) || q == Quantity::open_files ||
           q == Quantity::open_requests;
}

// An engine without a prefix comes last.
std::span<const EngineTraits> known_engines();

// The labels of this series of vLLM hold the KV capacity.
inline constexpr std::string_view cache_info = "cache_config_info";

}  // namespace dynaplan::wire
