// Turns the FPMs of vLLM, SGLang and TensorRT-LLM into the same facts. No other code interprets their
// differences.
//
// - A prompt that is computed in chunks is one request, although each of its passes counts it.
// - A heartbeat comes from a timer beside the engine and carries zeros. It does not empty the queue.
// - A timed pass with nothing scheduled is a rank waiting for its siblings. It is neither work nor a sample.
// - A pass with a few tokens of one request is a health check. It is not work either.
// - A decode worker may list waiting requests as prefill.
// - The ranks of a worker serve one queue, whichever rank reports it.
// - wall_time may be GPU time only. The spacing of back-to-back passes shows the rest.
// - With speculative decoding, the KV tokens of a request grow by its accept length in each pass.
// - A gap in the counter means lost or sampled reports. `ReportGaps` tells what their passes were like.
// - A pause without such a gap means late reports if they then catch up, and otherwise renumbered ones.
// - A scraped engine reports totals, which stand for that many passes of the mean shape.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "core/archive.hpp"
#include "core/pass_totals.hpp"
#include "core/tick.hpp"
#include "model/pass_fit.hpp"
#include "plan/fleet/gaps.hpp"
#include "plan/fleet/hidden_admissions.hpp"

namespace dynaplan::plan {

enum class EngineKind : std::uint8_t { prefill, decode, aggregated };
constexpr EngineKind kind_of(Mode mode, Role role) {
    if (mode == Mode::agg) return EngineKind::aggregated;
    return role == Role::prefill ? EngineKind::prefill : EngineKind::decode;
}

// Moves what a decode worker lists as waiting for prefill to the requests that wait for a decode slot.
[[nodiscard]] QueuedRequests canonical_queue(EngineKind, const QueuedRequests&);

struct Backlog {
    double tokens = 0.0;  // of waiting prompts, before prefix cache hits
    double prompts = 0.0;
    double requests = 0.0;  // waiting for a decode slot
    [[nodiscard]] bool empty() const { return tokens + prompts + requests <= 0.0; }
    void add(const Backlog& other, double factor) {
        tokens += factor * other.tokens;
        prompts += factor * other.prompts;
        requests += factor * other.requests;
    }
    template <class Archive>
    void archive(Archive& a) {
        a(tokens, prompts, requests);
    }
};

// What one report says.
struct PassFacts {
    model::PassShape shape;  // empty: a sign of life only
    double seconds = 0.0;    // 0: not reported
    double weight = 0.0;     // the number of passes that the report stands for
    double prompts = 0.0;    // new and continued
    double started = 0.0;    // new requests
    bool counted = true;     // false: `started` cannot be told
    bool continued = false;  // holds the rest of an earlier prompt
    bool full = false;       // used the whole token budget of a pass
    double cached = 0.0;     // prefix cache hits in tokens; known only without a continued prompt
    bool averaged = false;   // the mean of `weight` passes rather than a sample of them
    double running = 0.0;    // requests in the batch, prompts included
    double shared = 0.0;     // of each decoding request's KV tokens; the cache holds them once
    double sequences = 1.0;  // that `started` counts for one request of a client
    double cut = 0.0;        // decodes that were saved because clients left the queue
    double longest_s = 0.0;  // the time of a pass, if the engine did nothing else since its last report
    Backlog queue_growth;
    double batch_growth = 0.0;
    double late_s = 0.0;   // the silence before a late report, which stands for a mean second of it
    bool assumed = false;  // no report shows these passes
};

// What a report says about its own pass, and about the passes before it whose reports are missing.
struct ReportFacts : PassFacts {
    std::optional<PassFacts> missing_steady;  // without prompts, after one that had some
    std::optional<PassFacts> missing_like_last;
};

// Reads the reports of one role.
class Dialect {
public:
    // What the passes of a gap need of a reported one.
    struct Sample {
        model::PassShape shape;
        double seconds = 0.0;
        double prompts = 0.0;
        double started = 0.0;
        double context = 0.0;  // that its prompts read
        template <class Archive>
        void archive(Archive& a) {
            a(shape, seconds, prompts, started, context);
        }
    };
    struct Engine {
        bool known = false;
        bool baseline = false;  // the next report can be compared with the last
        WorkerIndex worker{};
        std::int64_t counter = 0;
        std::int64_t highest_counter = 0;  // above `counter` after a late report, or a restart
        TimePoint heard_at{};
        TimePoint passed_at{};
        double unexplained =
            0.0;                // elapsed seconds that no report accounts for; negative if reports run ahead
        model::PassShape last;  // the last pass; empty once the engine is idle
        double last_context = 0.0;
        Backlog queue;
        double paused = 0.0;     // busy seconds whose reports may still come
        double dropped_s = 0.0;  // by how much the dropped passes have lately exceeded the reported ones
        Sample newest;           // empty if the last report had no pass
        Sample steady;           // the last pass without prompts
        ReportGaps gaps;
        template <class Archive>
        void archive(Archive& a) {
            a(known, baseline, worker, counter, heard_at, passed_at, unexplained, Dropped<double>{}, last,
              last_context, queue);
            a.added(paused, dropped_s, newest, steady, gaps, highest_counter);
        }
    };

    static constexpr double assumed_pass_tokens = 2048.0;  // the smallest default of the scraped engines

    // A report never stands for a gap longer than `silent_after`.
    Dialect(EngineKind kind, Seconds silent_after) : kind_{kind}, silent_after_{silent_after} {}

    // O(1). Allocates only for a new engine.
    [[nodiscard]] ReportFacts read(const EngineObservation&, TimePoint now);
    // `pass_tokens` is the token limit of a pass, which means cannot show; 0 if unknown.
    [[nodiscard]] PassFacts read(const EngineObservation&, const PassTotals&, double pass_tokens,
                                 TimePoint now);
    void forget(EngineIndex);
    // Reports were missed for an unknown time.
    void resume();
    // Gives up on a queue that the engine never worked off: its requests were cancelled.
    void drop_queue(EngineIndex);

    [[nodiscard]] const Engine* find(EngineIndex engine) const {
        const std::size_t i = number_of(engine);
        return i < engines_.size() && engines_[i].known ? &engines_[i] : nullptr;
    }
    // The engine's share of its worker's queue.
    [[nodiscard]] Backlog queue_of(const Engine& engine) const {
        const Worker& worker = workers_[number_of(engine.worker)];
        if (worker.ranks <= 1.0) return engine.queue;
        Backlog share;
        share.add(worker.queue, 1.0 / worker.ranks);
        return share;
    }
    // The time that a pass occupies its engine, over the reported time; at least 1.
    [[nodiscard]] double overhead() const;
    // The tokens that a request gains in a pass, if the engines decode speculatively.
    [[nodiscard]] std::optional<double> accept_length() const;
    // Whether so many requests come and go between the reports of decode engines that they cannot be counted.
    [[nodiscard]] bool misses_admissions() const;
    // Ends a period. If its passes often left prompts waiting, the largest of them replaces the largest pass.
    void expire();
    // The largest pass with prefill, in tokens. Model cards often overstate it.
    [[nodiscard]] double largest_pass() const { return largest_pass_; }

    template <class Archive>
    void archive(Archive& a) {
        a(engines_, workers_, largest_pass_, chunks_left_, reports_context_, cache_hit_share_, spacing_s_,
          reported_s_, tokens_per_pass_);
        a.added(accept_passes_, largest_recent_, limited_passes_, accept_batch_, hidden_, replaced_in_gaps_);
        if constexpr (Archive::reading) {
            for (const Engine& e : engines_) {
                if (e.known && number_of(e.worker) >= workers_.size()) a.fail();
            }
        }
    }

private:
    struct Worker {
        double ranks = 0.0;
        Backlog queue;
        template <class Archive>
        void archive(Archive& a) {
            a(ranks, queue);
        }
    };
    Engine& engine_of(const EngineObservation&, TimePoint now);
    void conclude(Engine&, const Backlog& queue, double batch_before, TimePoint now, PassFacts&);
    Backlog set_queue(Engine&, const Backlog&);
    void fill_gap(Engine&, double skipped, double elapsed, double context, ReportFacts&);
    void read_pass(Engine&, const ScheduledRequests&, double skipped, TimePoint now, ReportFacts&);
    void count_prompts(const Engine&, const ScheduledRequests&, bool consecutive, PassFacts&);
    [[nodiscard]] double count_admissions(const model::PassShape& before, const model::PassShape& after,
                                          double passes) const;
    void count_accepted(double growth, double passes, double batch);
    [[nodiscard]] bool is_full(const model::PassShape&) const;

    EngineKind kind_;
    Seconds silent_after_;
    std::vector<Engine> engines_;
    std::vector<Worker> workers_;
    double largest_pass_ = 0.0;
    double chunks_left_ = 0.0;      // full passes that still count as chunks without another remainder
    bool reports_context_ = false;  // sum_prefill_kv_tokens has been nonzero
    double cache_hit_share_ = 0.0;  // of recent passes with prefill: those that proved a prefix cache hit
    double spacing_s_ = 0.0;        // decayed sums over back-to-back passes
    double reported_s_ = 0.0;
    double tokens_per_pass_ = 1.0;  // per request; more with speculative decoding
    double accept_passes_ = 0.0;    // behind that mean
    double largest_recent_ = 0.0;
    double limited_passes_ = 0.0;  // of this period: they could not take all prompt tokens that waited
    double accept_batch_ = 0.0;    // mean batch of the passes behind tokens_per_pass_
    HiddenAdmissions hidden_;
    // Of the reports with an unchanged batch size, the share that follows a gap in which requests changed.
    double replaced_in_gaps_ = 0.0;
};

}  // namespace dynaplan::plan
