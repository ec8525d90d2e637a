// The work of one engine between two scrapes. Values can be estimates, so none is an integer.
#pragma once

namespace dynaplan {

struct PassTotals {
    double passes = 0.0;
    double seconds = 0.0;        // spent in these passes; 0: unknown
    double requests = 0.0;       // started
    double prompt_tokens = 0.0;  // computed
    double cached_tokens = 0.0;  // prefix cache hits
    double decodes = 0.0;        // decode batch sizes, summed over the passes
    double kv_tokens = 0.0;      // KV tokens of the decode batches, summed over the passes
    double running = 0.0;        // requests in progress at the second scrape
    double accept_length = 1.0;  // tokens that a request gains in a pass; more with speculative decoding
    double shared_tokens = 0.0;  // of each request's KV tokens; the cache holds them once for all requests
    double sequences = 1.0;      // that `requests` counts for one request of a client
    double pass_tokens = 0.0;    // the token limit of a pass is at least this
    double cut_tokens = 0.0;     // output that was not generated, because its clients tired of the queue
    bool operator==(const PassTotals&) const = default;
};

}  // namespace dynaplan
