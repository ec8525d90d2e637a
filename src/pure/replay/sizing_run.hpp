// Sizes a fleet from a recording: the model's error, the capacity of a replica and the replicas needed.
//
// A recorded fleet does not follow decisions, so this runs a planner of its own that makes none. Ticks are
// weighted by the request-seconds served since the tick before, so warm-up and drain count little.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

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

struct TypicalAndPeak {
    double typical = 0.0;  // the median, weighted by work
    double peak = 0.0;
};

struct RoleSizing {
    // |predicted - measured| / measured, each predicted before the model saw the pass.
    ErrorHistogram error_with_prefill;
    ErrorHistogram error_without_prefill;
    std::optional<double> engine_rps;  // of one replica at the targets
    std::optional<Bottleneck> bottleneck;
    std::optional<TypicalAndPeak> demand_rps;
    std::optional<TypicalAndPeak> load;         // in replicas
    std::optional<TypicalAndPeak> needed;       // the load, rounded up
    std::optional<TypicalAndPeak> recommended;  // with the policy's headroom and forecast
    // Set if even an idle replica misses the target.
    std::optional<Millis> best_reachable_ttft;
    std::optional<Millis> best_reachable_itl;
};

struct Sizing {
    Mode mode{};
    Millis ttft{};
    Millis itl{};
    bool pipeline = false;
    PerRole<RoleSizing> role;
};

class SizingRun {
public:
    explicit SizingRun(const PlannerConfig&);

    // For a profile and a warm-up trace, before the first event.
    [[nodiscard]] plan::Planner& planner() { return planner_; }
    // Takes events in time order. Ignores those about decisions, leadership, inventory and settings.
    void feed(const Event&);
    [[nodiscard]] Sizing result() const;

private:
    struct Tick {
        double work = 0.0;  // request-seconds
        std::optional<double> engine_rps, demand_rps, load, recommended, best_ttft_ms, best_itl_ms;
        std::optional<Bottleneck> bottleneck;
    };
    struct RoleState {
        RoleSizing sizing;
        double work = 0.0;  // since the last tick
        std::vector<Tick> ticks;
        // Dense engine numbers by worker and rank, as of the last tick.
        std::unordered_map<std::string, std::unordered_map<std::int64_t, EngineIndex>> engines;
    };

    void take_pass(const Event&, const FpmArrived&);
    void take_effects(const Effects&);
    void take_tick(Role, const DiagnosticsReport&);
    static std::optional<TypicalAndPeak> summarize(const std::vector<Tick>&, std::optional<double> Tick::*,
                                                   double min_share = 0.0);

    plan::Planner planner_;
    PerRole<RoleState> roles_;
};

}  // namespace dynaplan::replay
