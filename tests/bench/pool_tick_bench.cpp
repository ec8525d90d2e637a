// As tick_bench, with the 1,000 engines in 100 pools of different prices.
#include <iostream>
#include <string>

#include "bench/fleet_run.hpp"

namespace dynaplan::bench {
namespace {

constexpr std::int64_t pools = 100;
constexpr std::int64_t per_pool = 10;

void run_turns() {
    PlannerConfig config = tick_config(Preset::dynaplan);
    for (std::int64_t i = 0; i < pools; ++i) {
        const Role role = 2 * i < pools ? Role::prefill : Role::decode;
        config.pools.push_back(
            {"pool-" + std::to_string(i), role, 1.0 + 0.01 * static_cast<double>(i), 0, 2 * per_pool});
    }
    FleetRun run{pools * per_pool, config};
    const TimePoint now = run.planner.next_wake() - Seconds{1.0};
    std::int64_t engine = 0;
    for (const PoolConfig& pool : config.pools) {
        for (std::int64_t i = 0; i < per_pool; ++i)
            static_cast<void>(
                run.planner.step({now, EngineJoined{pool.role, {worker_id(engine++), 0}, {}, pool.name}}));
        const Replicas count{per_pool};
        static_cast<void>(
            run.planner.step({now, InventoryRead{pool.role, count, count, false, {}, {}, pool.name}}));
    }
    for (std::int64_t ticks = 0; std::cin >> ticks && ticks > 0;)
        std::cout << timed_ticks(run, false, ticks).value << '\n' << std::flush;
}

}  // namespace
}  // namespace dynaplan::bench

int main() {
    dynaplan::bench::run_turns();
    return 0;
}
