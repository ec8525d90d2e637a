// The interface between the planner and a scaling policy. The planner owns the engines, the inventory, the
// open decision and the schedule. A policy owns the models and forecasts, and answers each tick.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include "core/archive.hpp"
#include "core/config.hpp"
#include "core/event.hpp"
#include "core/pass_totals.hpp"
#include "core/result.hpp"
#include "core/tick.hpp"
#include "plan/sizing/fleet_limits.hpp"
#include "profile/sweep.hpp"

namespace dynaplan::plan {

class DemandForecast;
struct EngineSurvey;
struct TargetSurvey;

// The pass-time model of a role.
struct ModelSummary {
    std::int64_t samples = 0;
    bool sufficient = false;         // has at least load_min_observations samples
    bool ready = false;              // gives predictions
    std::optional<double> residual;  // mean relative error on its own samples
    std::int64_t engines_untrusted = 0;
};

// The pass-time model of one engine.
struct EngineSummary {
    std::int64_t samples = 0;
    std::optional<double> pass_time_factor;  // recent pass time over predicted pass time
    bool trusted = true;
};

// What a policy has from which to learn its tuning again.
struct LoadMemory {
    Seconds recorded{0.0};
    std::optional<std::pair<TimePoint, TimePoint>> left_out{};  // a period that an operator has named
};

// The checkpoint sections that a policy writes.
enum class PolicySection : std::uint8_t { models, forecasts, policy };

class ScalingPolicy {
public:
    virtual ~ScalingPolicy() = default;

    // Increases whenever the same events can lead to different effects.
    [[nodiscard]] virtual std::uint32_t revision() const = 0;

    [[nodiscard]] virtual const PlannerConfig& config() const = 0;
    // Applies settings that may change at run time. State is kept.
    virtual void reconfigure(const PlannerConfig&) = 0;
    virtual void set_capabilities(const PerRole<Capabilities>&) = 0;
    [[nodiscard]] virtual const PerRole<Capabilities>& capabilities() const = 0;

    // Prior knowledge, given before the first event.
    virtual void warm(std::span<const Traffic>) = 0;
    virtual void bootstrap(Role, std::span<const ForwardPass>) = 0;
    virtual Result<void> use_profile(const std::optional<profile::PrefillSweep>&,
                                     const std::optional<profile::DecodeSweep>&) = 0;

    // Replaces the predictors with empty ones of the configured kind.
    virtual void reset_forecasts() = 0;

    // A policy without a tuning has nothing to forget.
    virtual void forget_load(const LoadForgotten&, TimePoint) {}
    // `recorded` does not count the period between these times.
    [[nodiscard]] virtual LoadMemory load_memory(TimePoint, TimePoint) const { return {}; }

    // A policy without leases grants nothing.
    virtual void observe_batch(const BatchReported&, TimePoint) {}
    // The requests that a dispatcher may have in flight. Empty if the policy does not follow it.
    [[nodiscard]] virtual std::optional<std::int64_t> lease_of(std::string_view) const { return {}; }

    // Takes a new FPM. Returns false if the pass was set aside as a warm-up outlier.
    virtual bool take_report(Role, const EngineObservation&, TimePoint now) = 0;
    // The same for the passes between two scrapes.
    virtual bool take_totals(Role role, const EngineObservation& mean, const PassTotals&, TimePoint now) {
        return take_report(role, mean, now);
    }
    virtual void forget(Role, EngineIndex) = 0;
    // Names an engine's pool by its position in the configuration. This is not part of the stored state.
    virtual void assign_pool(Role, EngineIndex, std::optional<std::size_t>) {}
    // Takes a traffic reading that no throughput tick asked for.
    virtual void observe_traffic(const Reading<Traffic>&, Seconds window) = 0;
    // Take what a frontend or gateway has measured. The second returns true if a tick should run now.
    virtual void observe_latency(const LatencyObserved&, TimePoint) {}
    virtual bool observe_unserved(const UnservedObserved&, TimePoint) { return false; }
    // Signals a gap in the events, such as a restart.
    virtual void resume() = 0;

    // `plans` describe the fleet. The policy adds what it wants, and has the budgets applied to them.
    virtual TickResult on_tick(const ScheduledTick&, const TickInput&, PerRole<RolePlan>& plans) = 0;
    // Whether the engine misses a latency target now. A breach on every engine triggers an early tick.
    [[nodiscard]] virtual bool in_breach(Role, const EngineObservation&, TimePoint now) const = 0;
    // Whether the last traffic reading counted a request.
    [[nodiscard]] virtual bool arrivals() const = 0;

    // Whether a study of the predictors can change a decision.
    [[nodiscard]] virtual bool needs_studies() const { return config().enable_throughput_scaling; }
    [[nodiscard]] virtual DemandForecast& demand() = 0;
    [[nodiscard]] virtual const DemandForecast& demand() const = 0;
    [[nodiscard]] virtual ModelSummary model_summary(Role) const = 0;
    [[nodiscard]] virtual EngineSummary engine_summary(Role, EngineIndex) const = 0;
    // The samples of the role's model, in the form that bootstrap() takes.
    [[nodiscard]] virtual std::vector<ForwardPass> samples(Role) const = 0;
    // The predicted time of a pass on one engine, or on a typical engine of the role.
    [[nodiscard]] virtual std::optional<Seconds> predict(Role, std::optional<EngineIndex>,
                                                         const ScheduledRequests&) const = 0;
    // Fills in what the policy has learned about an engine that has reported.
    virtual void survey_engine(Role, EngineIndex, EngineSurvey&) const = 0;
    // Fills in what the policy knows for a choice of latency targets.
    virtual void survey_targets(TargetSurvey&) const {}

    virtual void save(PolicySection, StateWriter&) = 0;
    // Reads a section that the same policy wrote under the same settings.
    virtual void load(PolicySection, StateReader&) = 0;

protected:
    ScalingPolicy() = default;
    ScalingPolicy(const ScalingPolicy&) = default;
    ScalingPolicy& operator=(const ScalingPolicy&) = default;
};

}  // namespace dynaplan::plan
