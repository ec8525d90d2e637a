#include "plan/measure_only.hpp"

namespace dynaplan::plan {

namespace {

Stages measured_stages(const Stages& all, Replicas count) {
    Stages kept;
    kept.demand.waiting = all.demand.waiting;
    kept.demand.rejected_rps = all.demand.rejected_rps;
    kept.demand.rejected_at_engines = all.demand.rejected_at_engines;
    kept.demand.isl = all.demand.isl;
    kept.demand.osl = all.demand.osl;
    kept.recommend = kept.stabilize = kept.hold = kept.limit = {count, Reason::no_change};
    kept.slow_engine = all.slow_engine;
    kept.obstacles = all.obstacles;
    for (const PoolResult& pool : all.pools) {
        kept.pools.push_back({.name = pool.name,
                              .replicas = pool.ready,
                              .ready = pool.ready,
                              .unavailable = pool.unavailable,
                              .price = pool.price});
    }
    kept.reference_pool = all.reference_pool;
    return kept;
}

RoleWhy measured_role(const RoleWhy& all) {
    RoleWhy kept;
    kept.ready = all.ready;
    kept.expected = all.expected;
    kept.unavailable = all.unavailable;
    kept.engines = all.engines;
    kept.engines_left_out = all.engines_left_out;
    kept.demand_rps = all.demand_rps;
    kept.load_reason = Reason::disabled;
    if (all.stages) kept.stages = measured_stages(*all.stages, all.expected.value_or(all.ready));
    return kept;
}

}  // namespace

TickResult measurements_of(const TickResult& all) {
    TickResult kept;
    kept.diagnostics.estimated_ttft = all.diagnostics.estimated_ttft;
    kept.diagnostics.estimated_itl = all.diagnostics.estimated_itl;
    kept.diagnostics.predicted_num_req = all.diagnostics.predicted_num_req;
    kept.diagnostics.load_decision_reason = Reason::disabled;
    kept.engines_silent = all.engines_silent;
    kept.engines_stuck = all.engines_stuck;
    kept.measured = all.measured;
    if (auto& outcomes = kept.measured)
        outcomes->attainment = outcomes->attainment_min = outcomes->attainment_max = std::nullopt;
    for (const Role role : all_roles) {
        const std::optional<RoleWhy>& why = all.why.role[role];
        if (why) kept.why.role[role] = measured_role(*why);
        kept.without_budget[role] = Replicas{0};
    }
    return kept;
}

}  // namespace dynaplan::plan
