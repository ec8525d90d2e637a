#include "plan/pipeline/claims/schedule.hpp"

#include <utility>

namespace dynaplan::plan::pipeline {

namespace {

// The largest of the ranges that are in progress or begin within `ahead`.
std::optional<ScheduleResult> largest_range(Seconds ahead, const Capacity& capacity, const RoleTick& tick) {
    const TimePoint now = tick.now + tick.schedule->clock_offset;
    std::optional<ScheduleResult> largest;
    for (const ScheduleRange& range : tick.schedule->ranges) {
        if (range.begin > now + ahead) break;
        double engines =
            static_cast<double>(range.minimum[tick.role].value_or(Replicas{0}).count()) * tick.ranks;
        // One replica is enough to measure what a request costs.
        if (range.rps > 0.0)
            engines = std::max({engines, tick.ranks, capacity.engines_for(*range.rps * tick.request_load)});
        const Replicas count = tick.replicas_for(engines);
        if (count <= (largest ? largest->replicas : Replicas{0})) continue;
        largest = ScheduleResult{range.name,      count,     std::max(Seconds{0.0}, range.begin - now),
                                 range.end - now, range.rps, range.rps > 0.0 && tick.request_load <= 0.0};
    }
    return largest;
}

ReplicaClaim claim_for(Replicas count, std::optional<ScheduleResult> range) {
    return {
        .replicas = count, .reason = Reason::schedule_applied, .at_once = true, .range = std::move(range)};
}

}  // namespace

ReplicaClaim schedule_claim(const Facts& facts, const Outlook& outlook, const PlannerConfig&) {
    const RoleTick& tick = facts.tick;
    // To a fleet that has not been counted yet, the scheduled count could be a scale-down.
    if (tick.schedule == nullptr || (tick.restraint.ready_unknown && !tick.expected)) return {};
    auto due = largest_range(tick.lead, facts.capacity, tick);
    if (outlook.ordering || (due && due->replicas > tick.counted_replicas))
        due = largest_range(tick.lead + tick.blocked, facts.capacity, tick);
    const Replicas count = due ? due->replicas : Replicas{0};
    // Replicas are not released for less time than they take to start.
    auto next = largest_range(tick.lead + tick.startup, facts.capacity, tick);
    const Replicas kept = next ? std::min(next->replicas, tick.counted_replicas) : Replicas{0};
    if (kept > count) return claim_for(kept, std::move(next));
    return due ? claim_for(count, std::move(due)) : ReplicaClaim{};
}

}  // namespace dynaplan::plan::pipeline
