#include "plan/pipeline/facts/wake_watch.hpp"

namespace dynaplan::plan::pipeline {

namespace {

constexpr double wake_grace_s = 60.0;  // a source or the planner restarts within this time

// With throughput scaling, a reading that fails is repeated only after an interval.
double source_patience_s(const PlannerConfig& config) {
    return wake_grace_s +
           (config.enable_throughput_scaling ? config.throughput_adjustment_interval.count() : 0.0);
}

}  // namespace

std::optional<bool> WakeWatch::can_wake(const RoleTick& tick, const Evidence& evidence, bool counts_requests,
                                        const PlannerConfig& config) const {
    if (config.policy.scale_to_zero == ScaleToZero::always) return true;
    // A restart of the source or the planner does not bring a replica back.
    if (tick.desired() == Replicas{0} && tick.now - evidence.can_wake_since() < Seconds{wake_grace_s})
        return std::nullopt;
    if (evidence.can_wake()) return evidence.can_wake();
    if (counts_requests) return true;
    const bool has_no_source = tick.desired() == Replicas{0} && source_awaited_s >= source_patience_s(config);
    return has_no_source ? std::optional{false} : std::nullopt;
}

void WakeWatch::await_source(Seconds elapsed, bool counts_requests, const PlannerConfig& config) {
    const double awaited_s = std::min(source_awaited_s + elapsed.count(), source_patience_s(config));
    source_awaited_s = counts_requests ? 0.0 : awaited_s;
}

void WakeWatch::describe(RoleTick& tick, const Evidence& evidence, const PlannerConfig& config) {
    for (const auto since : {stalled_since, evidence.readable_until()}) {
        if (since < tick.now && since > tick.now - idle_time(config)) tick.gateway_silent_since = since;
    }
    // Nobody can use a role before its first replica is ready, so that time does not count as idle.
    if (tick.ready == Replicas{0} && tick.unavailable + tick.restraint.blocked == Replicas{0})
        empty_at = tick.now;
    tick.awaited = std::max(empty_at, evidence.unserved_at()) > tick.now - idle_time(config);
    tick.wakes_by_other_means =
        config.policy.scale_to_zero == ScaleToZero::always || evidence.can_wake().value_or(false);
}

}  // namespace dynaplan::plan::pipeline
