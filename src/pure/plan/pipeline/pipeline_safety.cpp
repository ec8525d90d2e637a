// Gives the safety limits what they may know.
#include <numeric>

#include "plan/pipeline/pipeline.hpp"

namespace dynaplan::plan::pipeline {

namespace {

constexpr double settled_s = 600.0;       // longer than a trial takes, with giving its replicas back
constexpr double saturated_share = 0.75;  // of the ready engines; twice this has room for one trial

// The load of the requests that are rejected, or that add to a queue in front of the engines.
double unserved_load(const RoleTick& tick, const Observation& recent) {
    constexpr double max_factor = 3.0;  // on the ready engines; floods and broken gauges count more
    const double rps = (recent.rejected + std::max(0.0, recent.queue_growth) * recent.seconds) /
                       std::max(recent.seconds, swing_window_s);
    const double most = tick.ready > Replicas{0} ? max_factor * tick.ready_engines() : most_replicas;
    return std::min(rps * tick.request_load, most);
}

Replicas sum_of(const std::vector<Workload>& workloads) {
    return std::accumulate(workloads.begin(), workloads.end(), Replicas{0},
                           [](Replicas sum, const Workload& w) { return sum + w.target; });
}

Counts targets_of(const std::vector<Workload>& workloads) {
    Counts targets(workloads.size());
    std::ranges::transform(workloads, targets.begin(), [](const Workload& w) { return w.target.count(); });
    return targets;
}

}  // namespace

Limited Pipeline::bound_growth(Limited limited, std::optional<Replicas> scheduled, const Facts& facts) {
    const RoleTick& tick = facts.tick;
    const Demand& demand = facts.demand;
    RoleState& role = state(tick.role);
    if (demand.measured || demand.traffic.floor || facts.last_need) {
        const Observation recent = growth_.recent();
        // What traffic readings count is a measured load too, and so is the history of an earlier release.
        double load = std::max({demand.load + unserved_load(tick, recent), demand.traffic.counted_load,
                                demand.traffic.predicted_load, demand.last_week,
                                role.bound.most() ? 0.0 : role.demand.highest_load()});
        // Engines at a limit hide their queue. A planner that keeps restarting must not build on that guess.
        if (facts.growth.symptom == Symptom::saturation && growth_.observed_s() >= settled_s)
            load = std::max(load, saturated_share * tick.ready_engines());
        Capacity unlimited = facts.capacity;
        unlimited.usable_share = 1.0;
        const double need =
            std::max(unlimited.engines_for(load) / tick.ranks,
                     static_cast<double>(
                         std::max(demand.traffic.floor, facts.last_need).value_or(Replicas{0}).count()));
        if (!growth_.warmed_up()) role.bound = {};
        // Replicas for a backlog prove nothing about the load.
        const bool for_batch = std::max(facts.deadline.replicas, facts.deadline.prepaid) > Replicas{0};
        const Replicas ready =
            for_batch ? std::min(tick.ready, facts.needed.value_or(tick.ready)) : tick.ready;
        role.bound.observe(tick.now, need, ready, recent.tokens_per_s[tick.role],
                           tick.fleet.backlogged > 0 || tick.unserved);
    }
    const std::optional<Replicas> bound = role.bound.most();
    if (!bound) return limited;
    const Replicas exempt =
        std::max({config_.minimum(tick.role), tick.restraint.minimum_at_least.value_or(Replicas{0}),
                  tick.restraint.growth_at_least.value_or(Replicas{0}), tick.restraint.min_replicas,
                  tick.restraint.min_available, tick.ready, tick.desired()});
    const Replicas most = std::max(exempt, std::max(*bound, scheduled.value_or(*bound)) + tick.unavailable);
    if (limited.result.replicas <= most) return limited;
    limited.safety = {SafetyLimit::growth, limited.result.replicas};
    limited.result = {most, Reason::safety_limit};
    return limited;
}

PerRole<Safe> Pipeline::keep_serving(const PerRole<Facts>& facts, const PerRole<Allocated>& allocated,
                                     const TickInput& in) const {
    Amounts spare = budget_of(config_);
    for (const Role role : roles_) {
        spare[gpu_resource] += static_cast<double>(in.gpu_credit[role].count());
        for (const Workload& w : allocated[role].workloads) {
            for (const Resource r : {gpu_resource, watt_resource})
                spare[r] -= w.takes[r] * static_cast<double>(w.target.count());
        }
    }
    return for_roles([&](Role role) {
        const Allocated& own = allocated[role];
        if (own.closed || own.cut_by_budget || (own.mixed && config_.advisory))
            return Safe{targets_of(own.workloads), {}};
        std::vector<Workload> workloads = own.workloads;
        const Replicas proposed = sum_of(workloads);
        spare[replica_resource] = static_cast<double>(
            (facts[role].maximum(config_).value_or(Replicas{INT64_MAX}) - proposed).count());
        const RoleTick& tick = facts[role].tick;
        const Demand& demand = facts[role].demand;
        const bool arrivals = (requested(in) || demand.traffic.arrivals) && !demand.traffic.idle &&
                              !tick.restraint.ready_unknown;
        const double load = demand.traffic.idle ? 0.0 : demand.most() / tick.ranks;
        const auto limit = pipeline::keep_serving(workloads, load, arrivals, spare);
        return Safe{targets_of(workloads),
                    limit ? std::optional{SafetyResult{*limit, proposed}} : std::nullopt};
    });
}

}  // namespace dynaplan::plan::pipeline
