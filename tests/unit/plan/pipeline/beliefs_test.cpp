#include "plan/pipeline/beliefs.hpp"

#include <doctest/doctest.h>

namespace dynaplan::plan::pipeline::beliefs_test {
namespace {

// Eight prefill replicas, whose caches have half of the prompt tokens.
struct HalfCached {
    PlannerConfig config;
    RoleBeliefs beliefs{config, Role::prefill, max_step_s};

    HalfCached() { run(8); }

    // Returns the share of the hits that a removed replica is believed to take along.
    double run(std::int64_t replicas) {
        Cost cost;
        cost.known = true;
        cost.kind = EngineKind::prefill;
        cost.computed_share = 0.5;
        Work work;
        work.elapsed = max_step_s;
        work.requests = work.cached_among = 100.0;
        work.tokens = work.cached = 50'000.0;
        Demand demand;
        demand.measured = true;
        demand.load = 0.5 * static_cast<double>(replicas);
        RoleTick tick;
        tick.ready = tick.counted_replicas = Replicas{replicas};
        CacheNeed need;
        for (int i = 0; i < 12; ++i) need = beliefs.cache.run(work, cost, demand, {}, tick);
        return need.at_risk / need.saved;
    }
};

TEST_CASE_FIXTURE(HalfCached, "beliefs: a scale-down that loses no hits ends the caution about them") {
    CHECK(run(4) < 0.1);
}

TEST_CASE_FIXTURE(HalfCached, "beliefs: the lower count of a larger reference pool is no scale-down") {
    beliefs.adapt({.role = Role::prefill, .load_factor = 0.5, .new_unit = 2.0});
    CHECK(run(4) == 1.0);
}

TEST_CASE_FIXTURE(HalfCached, "beliefs: a change of the other role leaves these alone") {
    beliefs.adapt({.role = Role::decode, .load_factor = 0.5, .new_unit = 2.0});
    CHECK(run(4) < 0.1);
}

}  // namespace
}  // namespace dynaplan::plan::pipeline::beliefs_test
