// Sizes a fleet from a recording: the model's error, the capacity of a replica and the replicas needed.
//
// A recorded fleet does not follow decisions, so sizing runs a planner of its own that makes none. That
// planner averages over minutes. It therefore sees neither the warm-up nor the drain of the recording, and it
// sees a short recording several times.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <unordered_map>

#include "plan/planner.hpp"

namespace dynaplan::replay {

// Relative errors in constant memory. Quantiles are accurate to 1% of their value.
class ErrorHistogram {
public:
    void add(double error);
    [[nodiscard]] std::int64_t count() const { return count_; }
    [[nodiscard]] std::optional<double> quantile(double share) const;

private:
    std::array<std::int64_t, 1024> bins_{};
    std::int64_t count_ = 0;
};

// |predicted - measured| / measured, each predicted before the model saw the pass.
struct ModelErrors {
    ErrorHistogram with_prefill;
    ErrorHistogram without_prefill;
};

template <class T>
using ByWorkerAndRank = std::unordered_map<std::string, std::unordered_map<std::int64_t, T>>;

class ModelScore {
public:
    // Call this with each event before the planner takes it. Scraped engines show no single passes.
    void take(const plan::Planner&, const Event&);
    [[nodiscard]] const PerRole<ModelErrors>& errors() const { return errors_; }

private:
    const EngineObservation* find(const plan::Tracker&, const FpmArrived&);

    PerRole<ModelErrors> errors_;
    PerRole<ByWorkerAndRank<std::size_t>> positions_;  // in Tracker::reported(), when last seen
};

struct TypicalAndPeak {
    double typical = 0.0;  // the median, weighted by work
    double peak = 0.0;
};

// A recording needs requests for this long after its warm-up.
inline constexpr Seconds min_sized_span{5.0};

// What is missing for a role to be sized.
enum class Lack : std::uint8_t {
    reports,
    load,
    latency_targets,
    default_policy,
    time,
    small_batches,
    passes
};

// The capacity, the load and the counts are empty if something lacks, or if a target is unreachable.
struct RoleSizing {
    std::optional<double> engine_rps;  // of one replica at the targets
    std::optional<Bottleneck> bottleneck;
    std::optional<TypicalAndPeak> demand_rps;
    std::optional<TypicalAndPeak> load;         // in replicas
    std::optional<TypicalAndPeak> needed;       // the load, rounded up
    std::optional<TypicalAndPeak> recommended;  // with the policy's headroom and forecast
    // Set if even an idle replica misses the target.
    std::optional<Millis> best_reachable_ttft;
    std::optional<Millis> best_reachable_itl;
    std::optional<double> long_prompt_share;  // set if too many prompts miss it on an idle replica
    std::optional<Lack> lack;
    std::string cause;  // of Lack::passes, if the planner names one

    [[nodiscard]] bool unreachable() const {
        return best_reachable_ttft || best_reachable_itl || long_prompt_share;
    }
};

struct Sizing {
    Mode mode{};
    Millis ttft{};
    Millis itl{};
    bool has_targets = false;  // threshold targets have no model either
    TimePoint from{};          // the part of the recording that was sized
    TimePoint to{};
    PerRole<RoleSizing> role;
    PerRole<ModelErrors> errors;
};

// Fills the event with the given index. Events are in time order, and are read from the first one on.
// Returns false at the end, or to cancel.
using EventSource = std::function<bool(std::size_t, Event&)>;

// Why a tick has measured no load, with the remedy. Empty if it names no cause.
using CauseText = std::function<std::string(const Stages&)>;

// `trained` has run over the same events. It provides the settings and the first samples.
[[nodiscard]] Sizing size_fleet(const plan::Planner& trained, const ModelScore&, const EventSource&,
                                const CauseText& = {});

}  // namespace dynaplan::replay
