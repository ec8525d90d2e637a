// What the engines of a role did over some time. Every member is a sum, so periods can be added and decayed.
#pragma once

#include <algorithm>
#include <array>
#include <cmath>

#include "core/archive.hpp"
#include "plan/pipeline/measure/scales.hpp"

namespace dynaplan::plan::pipeline {

struct Work {
    double elapsed = 0.0;    // seconds
    double busy = 0.0;       // engine-seconds spent in passes, at the speed of a typical engine
    double modelled = 0.0;   // the part of `busy` for which a prediction existed
    double predicted = 0.0;  // the model's time for those passes
    double reports = 0.0;    // heartbeats included
    double passes = 0.0;
    double requests = 0.0;     // started
    double seen_starts = 0.0;  // the same, without those assumed for lost reports
    double untimed = 0.0;      // passes of unknown duration, which enter no other sum
    double tokens = 0.0;       // prompt tokens computed
    double attention = 0.0;
    double decodes = 0.0;          // batch sizes
    double kv = 0.0;               // KV tokens of the batches
    double decode_time = 0.0;      // pass time weighted by batch size
    double cached = 0.0;           // prefix cache hits in tokens,
    double cached_among = 0.0;     // and the requests for which they are known
    double queued_tokens = 0.0;    // growth of the prompt queues
    double queued_requests = 0.0;  // growth of the decode queues
    double running = 0.0;          // growth of the batches
    double late_requests = 0.0;    // of `requests`: estimated to have missed the TTFT target by waiting
    double late_decodes = 0.0;     // of `decodes`: served while the engine was above the ITL target
    // Further misses, which more replicas would not prevent: a prompt that is too long, or one hot engine.
    double unavoidable_requests = 0.0;
    double unavoidable_decodes = 0.0;
    double unqueued = 0.0;        // requests that started without showing in a queue,
    double first_token_s = 0.0;   // and their time from arrival to the end of their first pass
    double rejected = 0.0;        // in front of the engines
    double held_back = 0.0;       // growth of the queue there
    double shared_kv = 0.0;       // of `kv`: prefixes that the cache holds once
    double siblings = 0.0;        // of `requests`: further samples of one request of a client
    double prompt_passes = 0.0;   // of `passes`: without decodes,
    double pausing_passes = 0.0;  // and of those, while requests waited for their next token
    double mixed_passes = 0.0;    // with prompts and decodes
    double cut = 0.0;             // further decodes, had no client left the queue
    double taught = 0.0;          // the part of `busy` that the curve has learned from,
    double expected = 0.0;        // and the curve's time for those passes

    static constexpr std::size_t positional_members = 21;
    static constexpr auto members() {
        using W = Work;
        // clang-format off
        return std::array{&W::elapsed, &W::busy, &W::modelled, &W::predicted, &W::reports, &W::passes, &W::requests,
            &W::seen_starts, &W::untimed, &W::tokens, &W::attention, &W::decodes, &W::kv, &W::decode_time, &W::cached,
            &W::cached_among, &W::queued_tokens, &W::queued_requests, &W::running, &W::late_requests,
            &W::late_decodes, &W::unavoidable_requests, &W::unavoidable_decodes, &W::unqueued, &W::first_token_s,
            &W::rejected, &W::held_back, &W::shared_kv, &W::siblings,
            &W::prompt_passes, &W::pausing_passes, &W::mixed_passes, &W::cut, &W::taught, &W::expected};
        // clang-format on
    }
    void add(const Work& other) {
        for (const auto member : members()) this->*member += other.*member;
    }
    void scale(double factor) {
        for (const auto member : members()) this->*member *= factor;
    }
    template <class Archive>
    void archive(Archive& a) {
        std::size_t i = 0;
        Dropped<double> gone;
        for (const auto member : members()) {
            if (member == &Work::held_back) a.added(gone, gone);
            i++ < positional_members ? a(this->*member) : a.added(this->*member);
        }
    }
};

// The share of an average that is left after `elapsed` seconds. An average of `age` seconds forgets faster
// while it is young, because the first passes of an engine are warm-up and benchmarks.
inline double retained(double elapsed, double window, double age) {
    constexpr double young_window_share = 0.25;  // of the age
    return std::exp(-elapsed / std::min(window, std::max(elapsed, young_window_share * age)));
}

// part / whole, or `otherwise` when there is no whole.
inline double ratio(double part, double whole, double otherwise = 0.0) {
    constexpr double negligible = 1e-12;
    return whole > negligible ? part / whole : otherwise;
}

}  // namespace dynaplan::plan::pipeline
