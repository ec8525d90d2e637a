// Everything that can influence a decision. Each event has a time; times never decrease.
// The JSON form of each is in proto/step.md, the binary one in proto/journal.md.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "core/capabilities.hpp"
#include "core/engine.hpp"
#include "core/evidence.hpp"
#include "core/field_value.hpp"
#include "core/fpm.hpp"
#include "core/pass_totals.hpp"
#include "core/pools.hpp"
#include "core/reading.hpp"
#include "core/role.hpp"
#include "core/traffic.hpp"
#include "core/units.hpp"

namespace dynaplan {

using ProposalId = std::int64_t;  // the core's own running number, from 0
using DecisionId = std::int64_t;  // the coordinator's, never repeated, from 0

struct EngineJoined {
    Role role{};
    EngineKey engine;
    Capabilities capabilities;
    std::string pool{};  // of its worker; may be empty if the role has one pool or none
};
struct EngineLeft {
    Role role{};
    EngineKey engine;
    bool all_ranks = false;  // its worker is gone: every rank of it, also one that had only reported
};
struct FpmArrived {
    Role role{};
    Fpm fpm;
    // Set for a scraped engine. `fpm` then holds the rounded mean pass and the current queue.
    std::optional<PassTotals> totals{};
};
struct InventoryRead {  // what the fleet's operator says about a role
    Role role{};
    std::optional<Replicas> ready;
    std::optional<Replicas> expected;
    bool rolling = false;
    // What one more replica costs. Empty: the last value stays.
    std::optional<Gpus> gpus{};
    std::optional<std::int64_t> watts{};
    std::string pool{};        // that these counts are of; may be empty if the role has one pool or none
    Replicas unschedulable{};  // of the expected replicas, those that cannot start
    // How many replicas that are not ready a lower count removes before it removes a ready one. Empty: all.
    std::optional<Replicas> unready_removed_first{};
    Replicas terminating{};    // beyond the expected ones; they still hold their GPUs
    Replicas disrupted{};      // of the ready ones, those that are about to be removed
    std::string obstacle{};    // for people: the cause of these two, or why a count does not take effect
    Replicas min_replicas{};   // the workload must not have fewer
    Replicas min_available{};  // it accepts no count between 0 and this
    bool paused = false;       // an operator has paused every role, until an inventory says otherwise
    bool missing = false;      // the workload is not found, so nothing can be ordered
    // For replicas that differ in size, as during an update. Empty: each has `gpus`.
    std::optional<Gpus> expected_gpus{};     // of the expected replicas together
    std::optional<Gpus> terminating_gpus{};  // of all others
    bool operator==(const InventoryRead&) const = default;
};
struct TrafficObserved {  // the answer to traffic_wanted, or volunteered
    Seconds window{0.0};
    Reading<Traffic> traffic;
    double unmeasured_requests = 0.0;  // counted, while the reading is unknown for lack of lengths
};
// What the planner forecasts, each by a predictor of its own.
enum class Series : std::uint8_t { num_req, isl, osl };
inline constexpr std::array all_series{Series::num_req, Series::isl, Series::osl};
// The study that study_wanted asked for is done: the predictor takes up what it found. The event holds no
// result, since a study follows from the predictor's state alone.
struct SeriesStudied {
    Series series{};
};
struct TickDue {};  // run what is due at or before this time

enum class OutcomeKind : std::uint8_t { acknowledged, failed, timed_out, superseded };
struct DecisionOutcome {
    DecisionId decision_id{};
    OutcomeKind outcome{};
};
struct DecisionPublished {
    ProposalId proposal{};
    DecisionId decision_id{};
};
enum class Refusal : std::uint8_t { unchanged, not_ready, conflict, store };
struct DecisionRefused {
    ProposalId proposal{};
    Refusal reason{};
};
enum class DecisionState : std::uint8_t { published, acknowledged, failed, timed_out, superseded };
struct DecisionRestored {  // fed at a start or a take-over, before the first tick
    DecisionId decision_id{};
    std::optional<Replicas> prefill;
    std::optional<Replicas> decode;
    DecisionState state{};
    Seconds age{0.0};
    PoolCounts pools{};
};
struct ConfigChanged {  // only fields that may change while running; all or nothing
    std::vector<std::pair<std::string, FieldValue>> set;
};
struct BusChanged {
    bool connected = true;
};
struct LeaderChanged {
    bool leading = true;
};

// Discovery tells who runs: from the listing on, a worker is there from joining to leaving, whether it
// reports or not. Without this event only reports show who is there.
struct DiscoveryChanged {
    bool complete = true;  // all that there are have joined; false: it begins anew, and may not answer
};

// Restarts the predictors from these windows of traffic, oldest first. Only num_req, isl and osl are used.
struct ForecastWarmed {
    static constexpr std::size_t max_windows = 4096;
    std::vector<Traffic> windows;  // empty: a cold start
};

// What an operator asks for between two times of the wall clock.
struct ScheduleRange {
    std::string name;
    TimePoint begin{};
    TimePoint end{};
    PerRole<std::optional<Replicas>> minimum{};
    std::optional<double> rps{};  // expected requests per second
    bool one_off = false;         // added at run time, so that only the planner's state holds it
    PerRole<std::optional<Replicas>> maximum{};
    bool operator==(const ScheduleRange&) const = default;
    template <class Archive>
    void archive(Archive& a) {
        a(name, begin, end, minimum, rps, one_off);
        a.added(maximum);
    }
};
// Replaces all ranges.
struct ScheduleSet {
    static constexpr std::size_t max_ranges = 4096;  // in one line of the step protocol
    std::vector<ScheduleRange> ranges;
    Seconds clock_offset{0.0};  // the wall clock's time less that of events
    // The planner only keeps these for `serve`. Pauses have the text of the annotation dynaplan/pause.
    std::string pause{};
    std::string next_pause{};  // takes over when `pause` ends
    std::string orders{};      // the record of the pauses that were ordered on Kubernetes
    [[nodiscard]] bool empty() const {
        return ranges.empty() && pause.empty() && next_pause.empty() && orders.empty();
    }
    bool operator==(const ScheduleSet&) const = default;
    template <class Archive>
    void archive(Archive& a) {
        a(ranges, clock_offset);
        a.added(pause, next_pause, orders);
    }
};

// The replicas that shared budgets allow each role or pool. They outrank minimums, and replace all earlier
// limits.
struct ReplicaLimits {
    PerRole<std::optional<Replicas>> role{};  // without pools
    PoolCounts pools{};
    bool operator==(const ReplicaLimits&) const = default;
    template <class Archive>
    void archive(Archive& a) {
        a(role, pools);
    }
};

// An operator takes the load of a period out of what the policy learns, before or after it. Without a period,
// the policy forgets its whole tuning.
struct LoadForgotten {
    std::optional<TimePoint> from{};  // both or neither
    std::optional<TimePoint> until{};
    bool operator==(const LoadForgotten&) const = default;
};

// A dispatcher of batch work tells what it does, and so renews its lease.
struct BatchReported {
    static constexpr std::size_t max_name_bytes = 128;
    static constexpr std::size_t max_dispatchers = 100;  // of one model
    static constexpr Seconds lease_time{15.0};

    std::string dispatcher;
    std::int64_t in_flight = 0;
    // Mean tokens of its requests. Empty: those of the model's recent requests.
    std::optional<double> isl{};
    std::optional<double> osl{};
    std::optional<std::int64_t> backlog{};  // requests that it has not sent yet
    std::optional<Seconds> deadline_in{};   // for the backlog; negative once it has passed
    std::optional<double> cached_isl{};     // Empty: the share of `isl` that recent requests had.
    bool prepaid = false;                   // the model's GPUs are paid for anyway
    bool operator==(const BatchReported&) const = default;
};

// What the plan of a cluster's nodes says of a role.
struct NodeTerms {
    Replicas kept{};                 // a scale-down stops here, unless a maximum or a budget forces it
    std::optional<Replicas> room{};  // an order for more waits, because GPUs are being freed for it
    bool operator==(const NodeTerms&) const = default;
    template <class Archive>
    void archive(Archive& a) {
        a(kept, room);
    }
};
// Replaces the earlier plan.
struct NodesPlanned {
    PerRole<NodeTerms> role{};
    bool operator==(const NodesPlanned&) const = default;
};

using EventBody =
    std::variant<EngineJoined, EngineLeft, FpmArrived, InventoryRead, TrafficObserved, TickDue,
                 DecisionOutcome, DecisionPublished, DecisionRefused, DecisionRestored, ConfigChanged,
                 BusChanged, LeaderChanged, SeriesStudied, DiscoveryChanged, ForecastWarmed, LatencyObserved,
                 UnservedObserved, ScheduleSet, ReplicaLimits, LoadForgotten, BatchReported, NodesPlanned>;
struct Event {
    TimePoint at{};
    EventBody body;
};

std::string_view to_string(OutcomeKind);
std::string_view to_string(Refusal);
std::string_view to_string(Series);
std::string_view to_string(DecisionState);

}  // namespace dynaplan
