// What the core's ticks have found, for whoever shows it: of each value the latest, kept until a newer one
// comes and empty before the first. Nothing is ever set to 0 because a tick had nothing to say. The loop's
// thread.
#pragma once

#include <array>
#include <cstdint>
#include <optional>

#include "core/config.hpp"
#include "core/effect.hpp"
#include "core/reasons.hpp"
#include "core/role.hpp"
#include "core/units.hpp"

namespace dynaplan::runtime {

struct TickValues {
    // Easy targets and load ticks alone make no forecast, a mode without the role none of its values.
    std::optional<Millis> estimated_ttft;  // largest over engines
    std::optional<Millis> estimated_itl;
    std::optional<double> predicted_num_req;  // of a throughput window
    std::optional<double> num_req_low;        // eight of ten windows lie between these two
    std::optional<double> num_req_high;
    std::optional<double> ttft_over_estimate;  // what was measured over what was estimated
    std::optional<double> itl_over_estimate;
    std::optional<double> predicted_isl;  // tokens
    std::optional<double> predicted_osl;
    PerRole<std::optional<double>> engine_rps;  // of one engine within the targets
    PerRole<std::optional<double>> correction;  // of a profile
    PerRole<std::optional<Replicas>> floor;     // of throughput scaling
    PerRole<std::optional<Replicas>>
        target;  // of the last decision, or what advisory mode would have decided
    // The count that the policy asks for now. Empty if it asks for no change.
    PerRole<std::optional<Replicas>> advised;
    // That count, or else the current one. Empty while the size of the role is unknown.
    PerRole<std::optional<Replicas>> recommended;
    std::optional<Reason> load_reason;  // of the last tick of the kind
    std::optional<Reason> throughput_reason;
    std::optional<Seconds> shrink_after;

    // Load and throughput ticks by role and reason, since the start of the process.
    using Counts = std::array<std::uint64_t, reason_count>;
    PerRole<Counts> load_ticks{};
    PerRole<Counts> throughput_ticks{};

    // How often each safety limit began to act, since the start of the process.
    PerRole<std::array<std::uint64_t, safety_limit_count>> safety_activations{};

    // GPU-hours of the ready replicas, since the start of the process; empty while the GPUs of a replica are
    // not known.
    std::optional<double> gpu_hours;

    // `pool_gpus`: of the ready replicas of all pools, which may differ in size. Empty without pools.
    void take(const DiagnosticsReport&, Mode, const PerRole<std::optional<Gpus>>& gpus, TimePoint at,
              std::optional<Gpus> pool_gpus = std::nullopt);
    // `has_inventory`: a cluster or a scheduler reports the size of the role.
    void recommend(Role, const DiagnosticsReport&, const PlannerConfig&, bool has_inventory);
    // A decision that was published, or what advisory mode would have decided.
    void decided(const PerRole<std::optional<Replicas>>& replicas);

private:
    void count_safety_limit(Role, const Stages&);
    void count_gpu_hours(const DiagnosticsReport&, Mode, const PerRole<std::optional<Gpus>>&, TimePoint at);

    PerRole<std::optional<SafetyLimit>> acting_limit_;
    double gpus_ready_ = 0.0;  // since the last tick
    std::optional<TimePoint> counted_to_;
};

}  // namespace dynaplan::runtime
