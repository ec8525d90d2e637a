// The running planner: events in, effects out, decisions to the store, outcomes back in, everything
// journalled (DESIGN 2, 5, 6).
//
// It owns the core and the coordinator and has no I/O of its own: what happens is handed in, time comes from
// the clock port, and whoever drives it calls wake() when next_wake() has come. After each call `on_change`
// says what may have changed for those who wait: a new wake-up time, a new decision.
//
// One thread, the loop's.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/config.hpp"
#include "core/effect.hpp"
#include "core/event.hpp"
#include "core/result.hpp"
#include "decision/coordinator.hpp"
#include "explain/batch_text.hpp"
#include "plan/planner.hpp"
#include "port/bus_counts.hpp"
#include "port/clock.hpp"
#include "port/event_sink.hpp"
#include "port/journal.hpp"
#include "port/traffic_source.hpp"
#include "runtime/breach_onset.hpp"
#include "runtime/drain_tracker.hpp"
#include "runtime/failure_backoff.hpp"
#include "runtime/step_times.hpp"
#include "runtime/tick_values.hpp"
#include "runtime/traffic_readings.hpp"

namespace dynaplan::runtime {

// What the loop has seen and done since it started.
struct ServiceCounts {
    std::uint64_t proposals = 0;
    std::map<std::string, std::uint64_t, std::less<>> decisions;  // by the state that they reached
    std::map<std::string, std::uint64_t, std::less<>> refused;    // proposals, by the coordinator's reason
    std::uint64_t load_ticks = 0;
    std::uint64_t throughput_ticks = 0;
    StepTimes steps;  // of events without a tick
    StepTimes ticks;
    std::uint64_t stalls = 0;  // the process did not run for longer than stalled_after()
};

// The whole state at one time, as plain bytes.
struct Checkpoint {
    TimePoint at{};
    std::string planner;
    std::string coordinator;
};

// What is still missing before decisions can be expected (readyz).
enum class Missing : std::uint8_t { bus, engines, model, store, leader };
std::string_view to_string(Missing);

class Service final : public port::EventSink {
public:
    struct Parts {
        port::Clock& clock;
        decision::DecisionStore& store;
        port::BusCounts& bus;  // whether reports can arrive, and how many were refused
    };
    // Engines that have said nothing for so long are missing again (DESIGN 6).
    static constexpr Seconds engines_missing_after{60.0};
    // A store that could not be read is asked again after this.
    static constexpr Seconds store_retry_after{1.0};

    Service(plan::Planner planner, const decision::CoordinatorConfig&, const Parts&);

    // Everything from now on is written there. The journal must outlive the service; without one nothing is
    // kept.
    void write_to(port::Journal& journal) { journal_ = &journal; }
    // Who is asked whenever the core wants to know the traffic. Null: nobody, and the core waits in vain. A
    // source that goes before the service is taken away first.
    void take_traffic_from(port::TrafficSource* source) { traffic_source_ = source; }

    // Reads the store and begins to plan, or stands by until lead(true). A store that cannot be read is asked
    // again by wake().
    void start(bool leading);
    // A wake-up that comes so much too late means that the process stood still (a frozen machine, SIGSTOP).
    // What engines said meanwhile is still on its way, so that it counts as an outage of the bus: before the
    // sleep can be taken for silence of all engines (policy engine_silent_s), and after five seconds anyway.
    [[nodiscard]] Seconds stalled_after() const;
    // The store's lock or lease was won or lost.
    void lead(bool leading);

    void take(Event&) override;
    void take(EventBody body) {
        Event event{TimePoint{}, std::move(body)};
        take(event);
    }
    // What is due at the clock's time.
    void wake();
    [[nodiscard]] std::optional<TimePoint> next_wake() const { return due_; }

    // A scheduler's answer. `done` is called exactly once: within the call, or when the store has answered.
    using Settled = std::function<void(const decision::Settlement&)>;
    void complete(DecisionId id, Settled done);
    void fail(DecisionId id, Settled done);

    // The answers of a store that answers later, and what its watch saw.
    void store_read(const decision::ReadAnswer&);
    void store_committed(const decision::CommitAnswer&);
    void store_seen(const decision::StoredState&);

    [[nodiscard]] const plan::Planner& planner() const { return planner_; }
    [[nodiscard]] const decision::Coordinator& coordinator() const { return coordinator_; }
    // Of the last tick, and when it ran.
    [[nodiscard]] const std::optional<DiagnosticsReport>& diagnostics() const { return diagnostics_; }
    [[nodiscard]] TimePoint diagnostics_at() const { return diagnostics_at_; }
    [[nodiscard]] const explain::UnusedLeases& unused_leases() const { return unused_leases_; }
    // The last one that went to the coordinator since this planner became the leader.
    [[nodiscard]] const std::optional<ScaleTo>& last_proposal() const { return last_proposal_; }
    // What the ticks have found so far, the latest of each value.
    [[nodiscard]] const TickValues& found() const { return found_; }
    [[nodiscard]] const ServiceCounts& counts() const { return counts_; }
    [[nodiscard]] const port::Journal& journal() const { return *journal_; }
    [[nodiscard]] const TrafficReadings& traffic() const { return traffic_; }
    // Null without one.
    [[nodiscard]] const port::TrafficSource* traffic_source() const { return traffic_source_; }
    [[nodiscard]] bool leading() const { return leading_; }
    [[nodiscard]] bool bus_connected() const { return bus_.connected; }
    [[nodiscard]] const port::BusCounts& bus() const { return bus_; }
    [[nodiscard]] std::vector<Missing> missing() const;
    [[nodiscard]] TimePoint now() const { return std::max(now_, clock_.now()); }
    [[nodiscard]] std::int64_t wall_ms() const { return clock_.wall_ms(); }
    // When the store is read again, while it has not been read yet.
    [[nodiscard]] std::optional<TimePoint> store_retry() const;
    // What keeps the core from acting now, and until when at the latest. What waits for the store or the bus
    // is looked at again by the next tick; a pause and a stand-by end when somebody else ends them.
    [[nodiscard]] std::vector<Hold> holds() const;
    [[nodiscard]] std::vector<DrainStatus> draining() const { return drains_.status(now()); }
    [[nodiscard]] WorkerRanking ranking(Role role) const { return drains_.ranking(role, now_); }
    [[nodiscard]] Checkpoint checkpoint();
    // The configuration's problem that the core found in a config event; empty when it was taken.
    Result<void> reconfigure(std::vector<std::pair<std::string, FieldValue>> set);

    // Does the long work of a series' predictor beside the loop: plan::study() on the state, whose result
    // goes to studied() with the state that it came from. Empty: the core does it within the call that asked.
    std::function<void(Series, std::string state)> study_apart;
    void studied(Series, std::string_view from, std::string result);

    // Whether what is known of the store may be old, since its watch is broken: then every proposal reads it
    // first. Empty: never.
    std::function<bool()> store_is_stale;
    // Why the store, or whose consent it needs, takes nothing from us; empty when all is well.
    std::function<std::string()> store_reason;
    // Whether another planner leads, as far as is known. Without the function: no.
    std::function<bool()> another_leads;
    // Whether a write would fail now; comes with a reason. Without the function: no.
    std::function<bool()> store_takes_nothing;
    // Asked before a proposal goes to the store; a no refuses it as not_ready. Empty: nobody is asked.
    std::function<bool(const ScaleTo&)> may_propose;
    // Names what a proposal removes. Empty: the workers that are stuck or least loaded.
    std::function<Removals(const ScaleTo&)> choose_removals;
    // May extend or refuse a change of the configuration. Empty: the budget is the planner's own.
    std::function<Result<void>(std::vector<std::pair<std::string, FieldValue>>&)> fit_to_budget;
    // Runs before that, and may replace or refuse the change. Empty: changes apply as they are.
    std::function<Result<void>(std::vector<std::pair<std::string, FieldValue>>&)> rewrite_change;
    // The counts that a pause has pinned. The configuration has each as the minimum and the maximum.
    PerRole<std::optional<Replicas>> pinned{};
    std::optional<TimePoint> pause_end{};  // Unix time
    // Whoever fails a decision says so here first. While it holds, proposals are refused as not_ready.
    FailureBackoff failures{};
    // Called at the end of each call above that fed the core. FPMs that cause no effect and do not move
    // next_wake() share one call per millisecond.
    std::function<void()> on_change;

private:
    void feed(Event&);
    // True if the event had effects. `begun` is the current time.
    bool step(Event&, TimePoint begun);
    void feed(decision::Events);
    void follow(const Event&, Effects);
    void propose(const ScaleTo&);
    void note(const DiagnosticsReport&);
    void study(Series);
    void ask_traffic(Seconds window);
    // When the coordinator has something to do: a time-out, or one that it could not write.
    [[nodiscard]] std::optional<TimePoint> coordinator_due() const;
    // True if the coordinator had work.
    bool run_coordinator();
    void restore();
    // Feeds the events of the first read of the store.
    void take_over(decision::Events);
    void arrive();
    void settle(decision::Settlement, Settled);
    void settle_deferred();
    void changed();
    [[nodiscard]] TimePoint earliest_due() const;

    port::Clock& clock_;
    port::BusCounts& bus_;
    port::NullJournal none_;
    port::Journal* journal_ = &none_;
    port::TrafficSource* traffic_source_ = nullptr;
    TrafficReadings traffic_;
    plan::Planner planner_;
    DrainTracker drains_{planner_, bus_};
    BreachOnset onset_;
    decision::Coordinator coordinator_;
    TimePoint now_{};
    bool leading_ = false;
    bool bus_works_ = false;  // no outage, as the core was told
    std::optional<DiagnosticsReport> diagnostics_;
    TimePoint diagnostics_at_{};
    explain::UnusedLeases unused_leases_;
    std::optional<ScaleTo> last_proposal_;
    std::optional<std::string> config_refused_;
    TickValues found_;
    ServiceCounts counts_;
    std::map<std::int64_t, Settled> deferred_;  // by ticket; the coordinator bounds how many there are
    TimePoint restore_at_{};
    TimePoint write_again_at_{};
    std::optional<TimePoint> due_;  // the next wake-up, as of the last call
    TimePoint pulse_{};             // a wake-up for nothing but to see that we run
};

}  // namespace dynaplan::runtime
