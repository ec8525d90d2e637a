// What each stage of the pipeline policy found for one role at one tick. This is the explanation of a
// decision.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/engine.hpp"
#include "core/pools.hpp"
#include "core/reasons.hpp"
#include "core/tuning.hpp"
#include "core/units.hpp"

namespace dynaplan {

// The input that set the demand forecast.
enum class DemandBasis : std::uint8_t {
    unknown,
    idle,
    measured,
    saturation,
    recurrence,
    predictor,
    traffic,
    unserved,
    bursts
};
// The resource that an engine runs out of first.
enum class Bottleneck : std::uint8_t { compute, itl, ttft, sequences, kv_cache };
std::string_view to_string(DemandBasis);
std::string_view to_string(Bottleneck);
// Where a stated attainment comes from. `unknown`: the engines look capped, and nothing shows what is in
// front of them.
enum class AttainmentSource : std::uint8_t { estimated, measured, unknown };
std::string_view to_string(AttainmentSource);
// How an engine misses its targets: by the wait in its queue, by its recent passes, or by the queue's length.
enum class BreachKind : std::uint8_t { ttft, itl, queue };
std::string_view to_string(BreachKind);

// A sign of shortage that the engines' work does not explain. The comments give the unit of its level.
enum class Symptom : std::uint8_t {
    rejections,     // share of all requests
    queue,          // requests that wait in front of the engines
    late_requests,  // share of the served requests
    saturation,     // 1 while the engines run at a limit and report no queue
    traffic_count   // share of a traffic reading that did not reach the engines
};
std::string_view to_string(Symptom);
// The reason of the recommend stage while a trial orders replicas.
Reason order_reason(Symptom);

// A check of the last stage, which does not know why a count was chosen.
enum class SafetyLimit : std::uint8_t {
    serving_replicas,  // no decision removes a serving replica that the present load needs
    not_zero,          // a role is not left without a replica while requests arrive
    growth             // a role stays within twice the need of its highest load, unless it serves more
};
inline constexpr int safety_limit_count = static_cast<int>(SafetyLimit::growth) + 1;
std::string_view to_string(SafetyLimit);

struct EngineBreach {
    BreachKind kind{};
    double value = 0.0;  // in ms, or in requests for `queue`
    double limit = 0.0;
};

// The parts of the forecast margin, which add up to it.
struct MarginParts {
    double drift = 0.0;  // these three are 0, and stay for the programs that read them
    double rises = 0.0;
    double losses = 0.0;
    double error = 0.0;  // the whole margin
};

// Load is measured in replicas: a load of 1 fills one replica up to its bottleneck.
struct DemandResult {
    DemandBasis basis = DemandBasis::unknown;
    std::optional<double> load;      // arriving now
    std::optional<double> forecast;  // the peak within the horizon, with a margin for forecast error
    Seconds horizon{0.0};
    bool traffic_disagrees = false;   // the last traffic reading contradicts the engines and is not used
    std::optional<double> waiting{};  // requests in front of the engines; empty without a source
    std::optional<double> rejected_rps{};
    std::optional<double> margin{};  // the part of `forecast` that covers its error
    std::optional<MarginParts> margin_parts{};
    std::optional<double> burst_floor{};  // the tuned minimum, which the forecast does not go below
    bool rejected_at_engines = false;     // `rejected_rps` is their count, with requests that got no token
    std::optional<double> isl{};          // mean tokens of a request, as far as this role's engines show them
    std::optional<double> osl{};
    std::optional<double> forecast_error{};  // the mean of some hours, as a share of the forecast
    // While too many prompts miss the TTFT target even on an idle engine: their share, and the computed
    // tokens from which a prompt does.
    std::optional<double> long_prompt_share{};
    std::optional<double> long_prompt_tokens{};
    std::optional<double> most_load{};  // if `load` is only the least, and the difference matters
    std::int64_t sparse_engines = 0;    // they report too few of their passes to be measured
    bool requests_uncounted = false;    // the reports show the load, but not how many requests make it up
};

// A batch limit that was given for the engines, and the one that they show.
struct WrongLimit {
    double given = 0.0;
    double seen = 0.0;  // a lower bound if it is above `given`
};

struct CapacityResult {
    Bottleneck bottleneck = Bottleneck::compute;
    std::optional<double> utilization;  // 0..1, planned load of each replica; the rest is headroom
    std::optional<double> attainment;   // 0..1, recent SLO attainment for the targets of this role
    AttainmentSource attainment_source = AttainmentSource::estimated;
    std::optional<double> estimated_attainment{};  // from FPMs, also while `attainment` is measured
    std::optional<double> gain{};                  // the margin over the forecast error
    // 0..1. A trial has shown that a replica serves only this load; `utilization` includes it.
    std::optional<double> learned_limit{};
    // The largest batch that was seen, if the stated capacity needs a larger one.
    std::optional<double> extrapolated_from{};
    // Requests/s of a replica: a range that holds the true capacity about nine times in ten. Set with
    // `extrapolated_from`.
    std::optional<double> rps_min{};
    std::optional<double> rps_max{};
    std::optional<WrongLimit> wrong_max_num_seqs{};
    std::optional<WrongLimit> wrong_max_num_batched_tokens{};
};

// What a role tells the plan of the nodes.
struct NodeAsk {
    Replicas needed{};
    Replicas wanted{};  // also those whose order waits for GPUs
    Replicas spare{};
    bool operator==(const NodeAsk&) const = default;
    template <class Archive>
    void archive(Archive& a) {
        a(needed, wanted, spare);
    }
};

struct StageResult {
    Replicas replicas{};
    Reason reason = Reason::no_change;
};

// The range of a schedule that asks for the most replicas.
struct ScheduleResult {
    std::string name;
    Replicas replicas{};
    Seconds begins_in{0.0};  // 0 once it has begun
    Seconds ends_in{0.0};
    std::optional<double> rps{};
    bool capacity_unknown = false;  // `rps` cannot be converted to replicas yet
};

// Replicas above the need, ordered to find out whether they cure a symptom.
struct TrialResult {
    Symptom symptom{};
    double level = 0.0;
    Replicas replicas{};
};

// A symptom that is present, and that more replicas did not cure.
struct BaselineResult {
    Symptom symptom{};
    double level = 0.0;
    TimePoint retry_at{};
};

// A safety limit has changed the count of `limit`.
struct SafetyResult {
    SafetyLimit limit{};
    Replicas proposed{};  // by the earlier stages; with pools, the sum of all
};

// What the inventory of a role or of a pool says is in the way of its replicas.
struct ObstacleResult {
    std::string pool{};
    Replicas unschedulable{};
    Replicas disrupted{};
    std::string cause{};
};

// Why batch work gets nothing, or `open`.
enum class SpareState : std::uint8_t { open, load_unknown, standby, breach, scale_down, full };
std::string_view to_string(SpareState);

// What is wrong with a dispatcher.
enum class DispatcherFault : std::uint8_t {
    none,
    expired,     // it has not renewed its lease
    over_lease,  // it keeps more requests in flight than it may
    overstates   // the engines run fewer requests than it reports
};
std::string_view to_string(DispatcherFault);

// Counts are in requests of the dispatcher's own lengths.
struct DispatcherResult {
    std::string name;
    std::int64_t in_flight = 0;
    std::int64_t granted = 0;  // of those, the ones that are not load
    std::int64_t limit = 0;
    DispatcherFault fault = DispatcherFault::none;
    std::optional<std::int64_t> backlog{};
    std::optional<Seconds> deadline_in{};
    std::optional<Seconds> ends_in{};  // the backlog; empty while nothing is sent
    bool late = false;                 // it will not end by the deadline
};

// The spare capacity of a model, and who uses it.
struct BatchResult {
    SpareState state = SpareState::load_unknown;
    std::int64_t spare = 0;  // further requests of the model's mean size that may be in flight
    double rps = 0.0;        // of the granted requests, like the next four
    double input_tokens_per_s = 0.0;
    double tokens_per_s = 0.0;  // of output
    double load = 0.0;          // in replicas of all roles
    double prefill_load = 0.0;  // a part of that
    std::vector<DispatcherResult> dispatchers{};
};

struct Stages {
    DemandResult demand;
    CapacityResult capacity;
    StageResult recommend;
    StageResult stabilize;
    StageResult hold;
    StageResult limit;
    std::optional<EngineKey> hot_engine;       // overloaded while most others are not
    std::optional<EngineKey> slow_engine;      // needs much longer than the others for the same pass
    std::optional<TimePoint> scale_down_at{};  // if the role waits for it, and the load stays as it is
    std::optional<ScheduleResult> schedule{};
    std::optional<ScheduleResult> schedule_maximum{};  // the range with the lowest maximum
    std::optional<EngineBreach> breach{};              // of one engine, while every engine has one
    std::optional<TrialResult> trial{};
    std::vector<BaselineResult> baselines{};
    // With pools, the stages up to `hold` count replicas of the reference pool, and `limit` is the sum of
    // all.
    std::vector<PoolResult> pools{};
    std::string reference_pool{};
    Replicas spare{};         // of `limit`, those that only the plan of the nodes keeps
    Replicas without_pool{};  // workers that belong to no pool of the configuration
    Replicas in_two_pools{};  // workers that two pools have claimed; each counts in the first
    std::optional<SafetyResult> safety{};
    std::vector<ObstacleResult> obstacles{};
    std::optional<Tuning> tuning{};  // once the backtest has run
};

}  // namespace dynaplan
