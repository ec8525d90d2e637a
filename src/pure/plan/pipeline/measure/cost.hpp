// Converts measured work into load: the engine time that the work takes on engines that run at their limit.
//
// The same requests can run in many short passes or in fewer long ones. The fewer, the less time they take,
// and the first of the targets and batch limits decides how few. Prefill load is the measured time, less what
// larger passes would save.
#pragma once

#include <span>

#include "core/archive.hpp"
#include "core/stages.hpp"
#include "model/pass_curve.hpp"
#include "model/pass_model.hpp"
#include "plan/fleet/dialect.hpp"
#include "plan/pipeline/measure/work.hpp"

namespace dynaplan::plan::pipeline {

inline constexpr double running_work_share = 0.3;  // of a request is charged when it starts; more adds noise
inline constexpr double first_token_passes =
    1.5;                                    // a decode engine ends half a pass, then runs the first one
inline constexpr double paced_share = 0.4;  // of the swing of random arrivals; a lower one is not chance

// Per engine; 0 means unknown.
struct EngineLimits {
    double pass_tokens = 0.0;
    double sequences = 0.0;
    double kv_tokens = 0.0;
    double pass_prompts = 0.0;  // the most that were available for one pass
    bool operator==(const EngineLimits&) const = default;
    template <class Archive>
    void archive(Archive& a) {
        a(pass_tokens, sequences, kv_tokens, pass_prompts);
    }
};

// What sets one engine apart from the others of its role.
struct EngineTraits {
    EngineLimits limits;
    double slowdown = 1.0;  // pass time over that of a typical engine
    double share = 1.0;     // of the requests, over an even share
};

struct Targets {
    double ttft = 0.0;  // seconds
    double pass = 0.0;  // seconds of a decode pass that meet the ITL target
    bool operator==(const Targets&) const = default;
    template <class Archive>
    void archive(Archive& a) {
        a(ttft, pass);
    }
};

// The same work has become a load that is `factor` times as high.
struct Repricing {
    double factor = 1.0;
    bool by_batch_limit = false;
};

struct Cost {
    bool known = false;
    EngineKind kind{};
    bool averaged = false;   // the engines are scraped, and report mean passes
    EngineLimits limits;     // of the engine that reaches its limit first,
    double slowdown = 1.0;   // its pass time over that of a typical engine,
    double share = 1.0;      // and its load over the load of an even share of the requests
    double imbalance = 1.0;  // load over the load behind a router that fills all engines at once
    double pace = 1.0;       // pass time of the reference pool over that of the model
    double overhead = 1.0;   // engine time per second of reported pass time
    Targets configured;
    Targets planned;  // relaxed where an idle engine misses the configured target
    Targets best;     // what an idle engine achieves
    model::PassTimes times;
    bool guessed = false;         // no pass shows that the ITL target is within reach
    double batching = 1.0;        // prefill time at the limit over measured prefill time
    double per_token = 0.0;       // seconds to work off one computed prompt token
    double per_request = 0.0;     // load in engine-seconds
    double per_waiting = 0.0;     // the same for a backlog; less while sampled FPMs have shown few requests
    double prompt_tokens = 0.0;   // computed per request
    double computed_share = 1.0;  // of prompt tokens: not found in the prefix cache
    double decode_passes = 0.0;   // per request
    double batch = 0.0;           // of an engine at its limit
    Bottleneck bottleneck = Bottleneck::compute;
    double prompt_s = 0.0;      // on an idle engine; `best` adds `elsewhere` to it
    double spared_share = 0.0;  // of the engines may be overloaded within the error budget; below 1
    double elsewhere = 0.0;     // seconds of the TTFT that pass outside these engines
    double seen_batch = 0.0;    // the largest mean batch that the engines have kept up
    double own_passes = 0.0;    // 1 if prompts run in passes of their own, which share no fixed cost
    double followers_s = 0.0;   // prompts that arrive before a first token add this to an ITL at a load of 1
    double least_capacity = 1.0;  // over the likely one, like the next
    double most_capacity = 1.0;
    bool unsettled = false;  // the recent load was measured at several speeds

    // Derives all members from the recent work `mix`. `hit_rate` is the prefix cache hit rate of a traffic
    // reading.
    void update(const model::PassModel&, const model::CurveEstimator&, const Work& mix, const Targets&,
                double hit_rate, std::span<const EngineTraits> engines = {});

    // Engine-seconds within the latency targets.
    [[nodiscard]] double load(const Work& work) const {
        return overhead * share * limited(work, limits, slowdown, true).seconds;
    }
    // The load of `mix` over its load by an earlier curve.
    [[nodiscard]] double relearned_from(const Cost& before, const Work& mix) const;
    [[nodiscard]] Repricing repriced_from(const Cost& before, const Work& mix, double mean_batch) const;
    // The load on other engines, behind a router that fills them all at once.
    [[nodiscard]] double load_on(const Work& work, const EngineLimits& own, double slower) const {
        return overhead * limited(work, own, slower, true).seconds;
    }
    // Engine-seconds at any latency.
    [[nodiscard]] double throughput_load(const Work& work) const {
        return overhead * share * limited(work, limits, slowdown, false).seconds;
    }
    // Queued work in requests of the mean size.
    [[nodiscard]] double requests_in(double tokens, double requests) const {
        return ratio(tokens * computed_share, prompt_tokens) + requests;
    }
    // The swing that Poisson arrivals cause at a load of 1.
    [[nodiscard]] double random_swing() const { return std::sqrt(per_request / swing_window_s); }
    [[nodiscard]] bool ttft_unreachable() const { return planned.ttft > configured.ttft; }
    [[nodiscard]] bool itl_unreachable() const { return planned.pass > configured.pass; }

    template <class Archive>
    void archive(Archive& a) {
        Dropped<double> gone;
        Dropped<model::PassFit::Bends> bends;
        a(known, limits, overhead, configured, planned, best, gone, batching, per_token, per_request,
          per_waiting, prompt_tokens, computed_share, decode_passes, batch, bottleneck);
        a.added(prompt_s, elsewhere, slowdown, share, bends, spared_share, imbalance, averaged);
        a.added(pace, seen_batch, gone, gone, gone, own_passes, followers_s, guessed);
        a.added(times, least_capacity, most_capacity, unsettled);
        if constexpr (Archive::reading) {
            if (bottleneck > Bottleneck::kv_cache) a.fail();
        }
    }

private:
    struct Limited {
        double seconds;
        Bottleneck by;
        double batch;
    };
    [[nodiscard]] Limited limited(const Work&, const EngineLimits&, double slower, bool by_latency) const;
    [[nodiscard]] double longest_pass_for_ttft() const;
    void find_first_at_limit(const Work& mix, std::span<const EngineTraits>);
    void update_decode(const model::CurveEstimator&, const Work& mix, double pass);
    void update_range(const model::CurveEstimator&, const Work& mix);
    void update_prefill(const model::PassFit&, const Work& mix, double ttft);
};

// The work of one request of these lengths as the model predicts it, for sizing without measured work.
[[nodiscard]] Work predicted_work(EngineKind, const model::PassModel&, const EngineLimits&,
                                  double prompt_tokens, double context, double decode_passes);

}  // namespace dynaplan::plan::pipeline
