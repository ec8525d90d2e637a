// What each stage of the pipeline policy found for one role at one tick. This is the explanation of a
// decision.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/engine.hpp"
#include "core/reasons.hpp"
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
    unserved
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

struct EngineBreach {
    BreachKind kind{};
    double value = 0.0;  // in ms, or in requests for `queue`
    double limit = 0.0;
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
    std::optional<double> margin{};  // the part of `forecast` that covers past rises and lost replicas
};

struct CapacityResult {
    Bottleneck bottleneck = Bottleneck::compute;
    std::optional<double> utilization;  // 0..1, planned load of each replica; the rest is headroom
    std::optional<double> attainment;   // 0..1, recent SLO attainment for the targets of this role
    AttainmentSource attainment_source = AttainmentSource::estimated;
    std::optional<double> estimated_attainment{};  // from FPMs, also while `attainment` is measured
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
    std::optional<EngineBreach> breach{};  // of one engine, while every engine has one
};

}  // namespace dynaplan
