// Gives the spare stage the counts of a tick.
#include "plan/pipeline/pipeline.hpp"

namespace dynaplan::plan::pipeline {

// Spare replicas get only what is left of a budget once both roles have all that they wish for.
PerRole<OnNodes> Pipeline::follow_nodes(const PerRole<Facts>& facts, const PerRole<Allocated>& allocated,
                                        const PerRole<Safe>& safe, const PerRole<Replicas>& needed,
                                        const TickInput& in) {
    if (allocated[roles_.front()].mixed) return {};
    Amounts left = budget_of(config_);
    const auto use = [&](Role role, Replicas count) {
        for (const Resource r : {gpu_resource, watt_resource})
            left[r] -= allocated[role].workloads.front().takes[r] * static_cast<double>(count.count());
    };
    for (const Role role : roles_) {
        left[gpu_resource] += static_cast<double>(in.gpu_credit[role].count());
        use(role, std::max(allocated[role].limited.without_budget, Replicas{safe[role].targets.front()}));
    }
    return for_roles([&](Role role) {
        const Workload& workload = allocated[role].workloads.front();
        const Replicas decided{safe[role].targets.front()};
        double more = most_replicas;
        for (const Resource r : {gpu_resource, watt_resource}) {
            if (workload.takes[r] > 0.0) more = std::min(more, std::max(0.0, left[r]) / workload.takes[r]);
        }
        const Replicas most = std::min({decided + Replicas{static_cast<std::int64_t>(more)}, workload.most,
                                        facts[role].maximum(config_).value_or(Replicas{INT64_MAX})});
        const Facts& own = facts[role];
        const NodeChoice choice{.desired = own.tick.desired(),
                                .decided = decided,
                                .needed = safe[role].change ? decided : needed[role],
                                .most = most,
                                .is_held = own.tick.restraint.shrink_blocked || own.demand.unheard_since,
                                .misses = own.breach || own.demand.overloaded || own.growth.symptom,
                                .at_once = safe[role].change ? decided : Replicas{1},
                                .role = role};
        const OnNodes out = state(role).spare.run(choice, in.nodes[role], in.now);
        if (out.changed && out.changed->replicas > decided) use(role, out.changed->replicas - decided);
        return out;
    });
}

}  // namespace dynaplan::plan::pipeline
