#include "plan/pipeline/decide/scheduled.hpp"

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

}  // namespace

Scheduled find_scheduled(const Capacity& capacity, const RoleTick& tick, bool ordering) {
    Scheduled s;
    // To a fleet that has not been counted yet, the scheduled count could be a scale-down.
    if (tick.schedule == nullptr || (tick.restraint.ready_unknown && !tick.expected)) return s;
    s.range = largest_range(tick.lead, capacity, tick);
    if (ordering || (s.range && s.range->replicas > tick.counted_replicas))
        s.range = largest_range(tick.lead + tick.blocked, capacity, tick);
    if (s.range) s.replicas = s.range->replicas;
    // Replicas are not released for less time than they take to start.
    auto next = largest_range(tick.lead + tick.startup, capacity, tick);
    if (!next || std::min(next->replicas, tick.counted_replicas) <= s.replicas.value_or(Replicas{0}))
        return s;
    s.replicas = std::min(next->replicas, tick.counted_replicas);
    s.range = std::move(next);
    return s;
}

}  // namespace dynaplan::plan::pipeline
