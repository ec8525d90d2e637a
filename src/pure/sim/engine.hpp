// One simulated engine: a queue, a batch, a KV cache. Continuous batching with chunked prefill, as vLLM's
// scheduler does it: requests of the batch first, in order, decodes one token each and prompts the next
// chunk; then new ones from the queue while tokens, sequences and KV last. When the KV cache is full, the
// request admitted last gives up its KV and goes back to the head of the queue, to compute it again. Time is
// told from outside: the fleet begins a pass, and ends it when its duration has gone by.
//
// Requests that only decode advance together, by the same number of tokens, and are looked at again when one
// of them ends: a pass costs what changes in it, not what it holds.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "core/capabilities.hpp"
#include "core/fpm.hpp"
#include "core/units.hpp"
#include "sim/pass_time.hpp"
#include "sim/random.hpp"

namespace dynaplan::sim {

struct EngineConfig {
    PassTime pass_time;
    std::int64_t max_num_batched_tokens = 8192;
    std::int64_t max_num_seqs = 256;
    std::int64_t context_length = 32'768;  // tokens
    std::int64_t max_kv_tokens = 400'000;  // tokens
    std::int64_t num_gpu = 1;              // per replica, all ranks together
    std::int64_t dp_ranks = 1;             // engines of one replica
    double noise = 0.02;                   // deviation of the logarithm of a pass time
    std::int64_t warmup_passes = 0;        // the first passes of an engine that starts during the run,
    double warmup_factor = 1.0;            // and how much longer they take
    // Speculative decoding: the tokens drafted per request and pass, and the mean number that a pass yields.
    std::int64_t speculative_nextn = 0;
    double accept_length = 1.0;
    [[nodiscard]] Capabilities capabilities() const;
};
std::vector<std::string> problems(const EngineConfig&);

struct Request {
    std::int64_t id = 0;
    TimePoint arrived{};
    TimePoint first_token{};
    TimePoint last_token{};
    std::int64_t isl = 0;        // tokens
    std::int64_t osl = 0;        // tokens
    std::int64_t cached = 0;     // prompt tokens that every engine's prefix cache holds; below isl
    std::int64_t generated = 0;  // answer tokens that the client has
    std::int64_t computed = 0;   // tokens whose KV its engine holds
    bool prefilling = true;      // prompt, or context lost to a preemption, not computed to its end
    bool preempted = false;      // has lost its KV at least once
    bool batch = false;          // sent by a dispatcher, and not scored
    // Everything that must be in the KV cache before the next token comes out.
    [[nodiscard]] std::int64_t context() const { return isl + generated; }
};

// What an engine does with a prompt that is done: hand it over (prefill role), or go on decoding it.
enum class Duty : std::uint8_t { hand_over, decode };

class Engine {
public:
    Engine(const EngineConfig& config, Duty duty, const Random& noise);

    // It has run before: its first passes are over.
    void warm_up() { passes_ = config_.warmup_passes; }
    // Handed-over requests count as queued prefill until they are admitted. Call before the first take().
    void report_backlog_as_prefill() { backlog_as_prefill_ = true; }
    // A new, handed-over (not prefilling, KV comes along) or retried request. isl + osl must fit the KV
    // cache.
    void take(Request r);
    [[nodiscard]] bool has_work() const { return !running_.empty() || !waiting_.empty(); }
    [[nodiscard]] bool in_pass() const { return in_pass_; }
    [[nodiscard]] std::int64_t num_waiting() const { return static_cast<std::int64_t>(waiting_.size()); }
    [[nodiscard]] std::int64_t num_running() const { return static_cast<std::int64_t>(running_.size()); }
    [[nodiscard]] std::int64_t kv_tokens() const { return kv_tokens_; }
    // Requests that it has taken into a batch, not counting preempted ones again.
    [[nodiscard]] std::int64_t started() const { return started_; }
    [[nodiscard]] std::int64_t cached_tokens() const { return cached_tokens_; }  // of their prompts
    // The queue that its next FPM would report.
    [[nodiscard]] QueuedRequests queued() const;
    // Tokens of work ahead of a new request: for routing.
    [[nodiscard]] std::int64_t backlog() const;

    // Forms the batch of a pass and tells how long it takes; needs work and no pass under way.
    Seconds begin_pass(double slowness);
    // The pass is over at `now`: its report, prompts that are handed over, requests whose last token came
    // out.
    ForwardPass end_pass(TimePoint now, std::vector<Request>& handed_over, std::vector<Request>& finished);
    // When the requests arrived that got their first token in that pass.
    [[nodiscard]] const std::vector<TimePoint>& first_answered() const { return first_answered_; }
    // A report without a pass: all zero when idle; with its queue when it has work that it does not do.
    ForwardPass heartbeat();
    // Everything that it holds, in order of admission; their KV is lost.
    std::vector<Request> take_all();
    // Calls f with each request that it holds.
    template <class F>
    void for_each(F f) const {
        for (std::size_t i = 0; i < running_.size(); ++i)
            f(i < static_cast<std::size_t>(steady_.n) ? up_to_date(running_[i]) : running_[i]);
        for (const Request& r : waiting_) f(r);
    }

private:
    // Exact sums for a mean and a population variance over requests.
    struct Spread {
        std::int64_t n = 0;
        std::int64_t sum = 0;
        __int128 squares = 0;
        void add(std::int64_t x);
        void remove(std::int64_t x);
        void each_grows_by(std::int64_t x);
        [[nodiscard]] double variance() const;
    };
    [[nodiscard]] bool waits_as_prompt(const Request& r) const {
        return (r.prefilling || backlog_as_prefill_) && !r.preempted;
    }
    void count_waiting(const Request& r);
    void uncount_waiting(const Request& r);
    [[nodiscard]] Request up_to_date(Request steady) const;
    void make_steady(Request& r);
    void preempt_last();
    void continue_running(std::int64_t& budget);
    void admit_waiting(std::int64_t& budget);
    void speculate();
    void end_steady(TimePoint now, std::vector<Request>& finished);
    void write_scheduled();
    void write_queued(QueuedRequests& block) const;

    EngineConfig config_;
    Duty duty_;
    Random noise_;
    std::deque<Request> waiting_;
    // In order of admission. The first steady_.n of them only decode; their `computed` and `generated` lag
    // behind by steps_. The others are those that joined in this pass, or a prompt that is not done.
    std::vector<Request> running_;
    Spread steady_;                    // over their contexts
    std::int64_t steps_ = 0;           // tokens that a steady request would have got so far
    std::int64_t stride_ = 1;          // and gets in this pass
    std::int64_t next_end_ = 0;        // no steady request ends before so many steps
    std::vector<std::int64_t> chunk_;  // tokens of this pass, beside the others
    std::int64_t kv_tokens_ = 0;       // held by running requests, those of this pass included
    std::vector<TimePoint> first_answered_;
    Spread waiting_prompts_;
    Spread waiting_contexts_;
    std::int64_t started_ = 0;
    std::int64_t cached_tokens_ = 0;
    std::int64_t counter_ = 0;
    std::int64_t passes_ = 0;
    bool backlog_as_prefill_ = false;
    bool in_pass_ = false;
    bool preempted_now_ = false;
    ForwardPass report_;
};

}  // namespace dynaplan::sim
