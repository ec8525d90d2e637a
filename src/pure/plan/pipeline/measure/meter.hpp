// Measures the engines of one role: the work that they do, and the latency that each has now.
#pragma once

#include <optional>
#include <span>
#include <vector>

#include "core/config.hpp"
#include "plan/engine_survey.hpp"
#include "plan/pipeline/measure/batch_limits.hpp"
#include "plan/pipeline/measure/ceiling_proof.hpp"
#include "plan/pipeline/measure/cliff.hpp"
#include "plan/pipeline/measure/in_flight.hpp"
#include "plan/pipeline/measure/largest_batch.hpp"
#include "plan/pipeline/measure/late_reports.hpp"
#include "plan/pipeline/measure/pool_speeds.hpp"
#include "plan/pipeline/measure/prompt_lengths.hpp"
#include "plan/pipeline/measure/rules.hpp"
#include "plan/pipeline/measure/slot_limit.hpp"

namespace dynaplan::plan::pipeline {

// A latency estimate across engines, in seconds.
struct Spread {
    double least = 0.0;
    double most = 0.0;
    double sum = 0.0;
    double count = 0.0;
    void add(double seconds) {
        least = count > 0.0 ? std::min(least, seconds) : seconds;
        most = std::max(most, seconds);
        sum += seconds;
        count += 1.0;
    }
};

// The state of a role's engines at a tick.
struct FleetSummary {
    std::int64_t engines = 0;  // reporting and not stuck
    std::int64_t silent = 0;
    std::int64_t sparse = 0;  // of the silent ones: they report, but too few of their passes
    std::int64_t stuck = 0;
    std::int64_t backlogged = 0;             // far behind
    std::optional<TimePoint> stalled_since;  // the last pass of an engine that sits on queued work
    std::optional<TimePoint> heard_at;       // the newest report
    Spread ttft;
    Spread pass;
    Spread backlog;          // engine-seconds of queued load
    bool held_back = false;  // a queue in front of the engines makes requests late
    InFlight in_flight;
    bool breach = false;                // every engine misses a target
    bool severe = false;                // by more than chance explains
    std::optional<EngineBreach> cause;  // then that of one engine; an ITL is per pass
    std::optional<std::size_t> hot;     // positions in the snapshot
    std::optional<std::size_t> slow;
};

class Meter {
public:
    static constexpr double stuck_queue_s = 600.0;  // the clients of a stuck engine have given up by then

    Meter(const PlannerConfig&, Role);

    // O(1) amortised. Returns false for a warm-up outlier.
    bool take(const EngineObservation&, TimePoint now, const PassTotals* totals = nullptr);
    void forget(EngineIndex);
    void assign_pool(EngineIndex, PoolIndex);
    // Returns the factor by which that changes the load of the same work.
    double set_reference(std::size_t pool);
    [[nodiscard]] PoolSpeeds& pools() { return pools_; }
    [[nodiscard]] const PoolSpeeds& pools() const { return pools_; }
    // The model's times are multiplied by this.
    [[nodiscard]] double slowdown_of_pool(std::optional<EngineIndex>) const;
    void resume();
    // Someone is known to regulate the requests in flight, so their number tells nothing about the clients.
    void forget_in_flight() { in_flight_ = {}; }
    void forget_clients() { in_flight_.forget_clients(); }
    void set_card(const Capabilities&);
    // Returns the factor by which the new targets change the load of the same work.
    double set_targets(const Targets&, double allowed_misses, double hit_rate, double tokens_per_pass);

    // Sets the part of the TTFT that passes outside these engines. It takes effect with the next interval.
    void set_elsewhere(double seconds) { cost_.elsewhere = seconds / cost_.overhead; }

    // Ends a measuring interval and returns its work. `handed_over` requests have come from a prefill role.
    Work close(Seconds elapsed, std::optional<double> handed_over = {});
    // False if the work is known, but not how many requests have caused it.
    [[nodiscard]] bool counts_requests() const { return !dialect_.misses_admissions() || trusts_handovers(); }
    // How that changed the load of the same work.
    [[nodiscard]] Repricing repriced() const { return repriced_; }
    // `waiting` requests queue in front of the engines, which adds only to the estimated TTFT.
    [[nodiscard]] FleetSummary summarize(std::span<const EngineObservation>, TimePoint now, double waiting);
    [[nodiscard]] bool in_breach(EngineIndex) const;

    // The recent mean time from a request's arrival at an engine without a queue to the end of its first
    // pass.
    [[nodiscard]] double first_token_s() const {
        return cost_.overhead * ratio(mix_.first_token_s, mix_.unqueued);
    }
    // The time of a mean prompt on an idle engine.
    [[nodiscard]] double idle_ttft_s() const { return cost_.overhead * cost_.prompt_s; }
    [[nodiscard]] const Cost& cost() const { return cost_; }
    [[nodiscard]] const RecentValues& prompt_tokens() const { return prompts_.tokens(); }
    [[nodiscard]] std::optional<double> accept_length() const { return dialect_.accept_length(); }
    // The requests of clients for each one that the engines count; less than 1 with several samples of each.
    [[nodiscard]] double client_share() const {
        return ratio(mix_.requests - mix_.siblings, mix_.requests, 1.0);
    }
    // The largest mean batch that the engines have kept up for some time.
    [[nodiscard]] double largest_batch() const { return largest_batch_.size; }
    // Writes the limits of a card that scraped engines contradict.
    void find_wrong_limits(CapacityResult&) const;
    // The cost of the recent requests under other targets.
    [[nodiscard]] Cost cost_under(const Targets&) const;
    // The cost of requests of these lengths by the model alone.
    [[nodiscard]] Cost predicted_cost(double isl, double osl) const;
    void survey(EngineIndex, EngineSurvey&) const;
    [[nodiscard]] model::FleetPassModel& model() { return model_; }
    [[nodiscard]] const model::FleetPassModel& model() const { return model_; }

    // Without the model, whose checkpoint section is read first.
    template <class Archive>
    void archive(Archive& a) {
        a(dialect_, engines_, cost_, open_, mix_, worked_s_, stalled_, Dropped<std::array<double, 18>>{},
          targets_, hit_rate_, tokens_per_pass_);
        Dropped<double> gone;
        a.added(in_flight_, expiry_s_, gone, slots_, shared_kv_, context_, pass_tokens_, batch_,
                largest_batch_.size, pools_, largest_batch_.in_period, largest_batch_.period_age_s, prompts_,
                late_, teacher_.slowdown, teacher_.watched_s, admitted_, handed_over_, assumed_passes_,
                curve_, relearned_, ceiling_, typical_, cliff_);
        if constexpr (Archive::reading) {
            for (std::uint32_t i = 0; i < engines_.size(); ++i) copy_slowdown(EngineIndex{i});
        }
    }

private:
    // Follows a queue one report late, as the median of three, so that a single reading counts for nothing.
    struct Confirmed {
        std::array<double, 2> ahead{};  // the last two readings, less what has been counted
        double add(double growth);
    };
    struct Engine {
        double pass_now = 0.0;           // seconds of a decode pass at the current batch
        std::array<double, 2> before{};  // seconds of the two passes before it
        double pass_recent = 0.0;        // moving average over about one request
        double request_itl = 0.0;        // the same, also if a request has only a few passes
        double decode_time = 0.0;        // decayed sums for the long-run ITL, stalls included
        double decodes = 0.0;
        BatchLimits batch;
        EngineLimits card;
        PoolIndex pool;         // the planner assigns it again after a load
        bool working = false;   // has run a pass, and has not left
        bool at_limit = false;  // of slots or KV cache
        double modelled = 1.0;  // its slowdown in the model, copied so that a tick needs no lookup
        double pace = 1.0;      // pass time over that of a typical engine, for about a minute
        double slowdown = 1.0;  // the same if it clearly differs from 1
        double share = 0.0;     // of the recent requests, over an even share
        double arrivals = 0.0;  // in this interval,
        double busy_s = 0.0;    // its time in passes,
        double held_s = 0.0;    // and the same times the requests that it held
        bool skewed = false;    // has been hot, and has had more than its share since
        bool sticky = false;
        Confirmed tokens;
        Confirmed requests;
        Confirmed running;
        std::optional<TimePoint> alone_since;  // in breach while most engines are not
        bool breach = false;                   // at the last tick
        bool hot = false;
        double last_s = 0.0;  // of the last pass, which ended at `last_at`
        TimePoint last_at{};
        double prompt_s = 0.0;     // spent on the newest prompt so far
        double paused_s = 0.0;     // in passes with prefill only, since the last decode pass
        double pass_tokens = 0.0;  // its token limit is at least this
        double joining = 0.0;      // seconds of those that their own requests did not wait
        OpenPrompts prompts;
        template <class Archive>
        void archive(Archive& a) {
            a(pass_now, before, pass_recent, decode_time, decodes, Dropped<std::array<double, 2>>{}, at_limit,
              slowdown, alone_since, breach, hot);
            a.added(last_s, last_at, prompt_s, paused_s, joining, batch, card, working, pace, share, arrivals,
                    skewed, tokens.ahead, requests.ahead, running.ahead, busy_s, held_s, sticky, pass_tokens,
                    prompts, request_itl);
        }
    };
    struct Latency {
        double ttft = 0.0;
        double pass = 0.0;
        double backlog = 0.0;
        double recent_pass = 0.0;  // is held against the target, while `pass` is reported
        double queued = 0.0;       // requests that wait for a decode slot
        double max_queued = 0.0;
        bool late = false;  // the queue makes the TTFT miss its target
        bool breach = false;
        bool severe = false;
    };
    [[nodiscard]] Latency latency(const Dialect::Engine&, const Engine&) const;
    [[nodiscard]] EngineBreach cause_of(const Latency&) const;
    [[nodiscard]] double wait(const Backlog&, const Engine&) const;
    bool count(const EngineObservation&, const PassFacts&, const PassTotals*, TimePoint now);
    void count_handovers(double requests, double kept);
    [[nodiscard]] bool trusts_handovers() const;
    void add_work(Engine&, const PassFacts&, double seconds, double predicted);
    [[nodiscard]] bool has_known_speed(const Engine&) const;
    void close_engines(const Work&);
    void track_latency(EngineIndex, const PassFacts&, double seconds, double lasting);
    void track_first_tokens(Engine&, const PassFacts&, double seconds, const Backlog& queue, TimePoint now);
    void leave_out_departed(std::span<const EngineObservation>, TimePoint newest);
    void find_hot_engines(std::span<const EngineObservation>, std::int64_t breaching, TimePoint now,
                          FleetSummary&);
    [[nodiscard]] std::optional<std::size_t> newly_slow(std::span<const EngineObservation>) const;
    void note_departure(EngineIndex);
    void drop_samples_of_other_speed();
    void copy_slowdown(EngineIndex);
    [[nodiscard]] EngineLimits known_limits(const Engine&) const;
    [[nodiscard]] std::optional<EngineCapacity> capacity_of(const Engine&, const model::PassModel&,
                                                            const model::CurveEstimator&, double factor,
                                                            const Work& mix) const;

    void update_sharing(const Work& mix);
    void reprice(const Cost& before, const Work&);
    void update_cost();
    void update(Cost&, const Work& mix, const Targets&, std::span<const EngineTraits> engines = {}) const;
    void close_pools(double elapsed, bool expire);
    void price_as_reference(std::span<EngineTraits> working);
    void price_pools(const Work& mix);

    Policy policy_;
    Rules rules_;
    model::FleetPassModel model_;
    model::CurveEstimator curve_;  // of a typical engine
    double relearned_ = 1.0;       // the change of the price by the curve that has not been reported yet
    double typical_ = 1.0;         // the slowdown in the model of a typical engine
    Dialect dialect_;
    std::vector<Engine> engines_;
    Cost cost_;
    Work open_;              // of the current interval
    Work mix_;               // of recent intervals, decayed
    double worked_s_ = 0.0;  // the time that has entered mix_
    double stalled_ = 0.0;   // engine-seconds of stalls that have not been charged yet
    EngineLimits card_;      // of engines without their own
    InFlight in_flight_;
    SlotLimit slots_;  // of the engines without a pool
    CeilingProof ceiling_;
    Cliff cliff_;
    PoolSpeeds pools_;
    double shared_kv_ = 0.0;  // tokens of each request's `context_` that the cache holds once
    double context_ = 0.0;
    double pass_tokens_ = 0.0;  // the largest pass that a scraped engine has proved
    double batch_ = 0.0;        // the mean of the last seconds
    LargestBatch largest_batch_;
    double expiry_s_ = 0.0;  // since the largest batches last expired
    Targets targets_;
    double hit_rate_ = 0.0;
    double tokens_per_pass_ = 1.0;
    Repricing repriced_;
    PromptLengths prompts_;
    LateReports late_;
    double assumed_passes_ = 0.0;  // of the current interval
    // Decayed sums of requests, while most passes are assumed: by these engines, and by the prefill role.
    double admitted_ = 0.0;
    std::optional<double> handed_over_;
    struct {
        double slowdown = 1.0;
        double watched_s = 0.0;
    } teacher_;  // the oldest engine, which has just left
};

}  // namespace dynaplan::plan::pipeline
