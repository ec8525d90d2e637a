// Tells the policy which pool each engine belongs to, and what each pool's replicas do.
#include <algorithm>
#include <cmath>

#include "plan/planner.hpp"

namespace dynaplan::plan {

void Planner::assign_pool(Role role, EngineIndex engine, const std::string& worker_id) {
    std::vector<PoolIndex>& pools = pool_of_[role];
    pools.resize(std::max(pools.size(), std::size_t{number_of(engine)} + 1));
    pools[number_of(engine)] = guard_.pools().pool_of(role, worker_id);
    policy_->assign_pool(role, engine, pools[number_of(engine)]);
}

void Planner::assign_pools() {
    if (guard_.pools().empty()) return;
    guard_.pools().forget_workers_if([this](const std::string& id) { return !tracker_.knows_worker(id); });
    for (const Role role : all_roles) {
        const auto engines = tracker_.reported(role);
        for (std::size_t i = 0; i < engines.size(); ++i)
            assign_pool(role, engines[i].engine, tracker_.key_of(role, i).worker_id);
        in_two_pools_[role] = guard_.pools().in_two_pools(role);
    }
    pools_changed_ = false;
}

std::vector<PoolFacts> Planner::look_at_pools(TickInput& input) {
    if (pools_changed_) assign_pools();
    const std::vector<PoolConfig>& pools = config().pools;
    std::vector<std::int64_t> reported(pools.size());
    std::vector<std::int64_t> running(pools.size());
    for (const Role role : roles_in(config().mode)) {
        // Workers that have joined are in no pool's count before they report.
        if (tracker_.reported(role).empty() && tracker_.known(role) > 0)
            input.restraint[role].ready_unknown = true;
        const bool ranks = std::ssize(tracker_.reported(role)) > tracker_.workers(role);
        std::vector<bool> seen;
        for (const EngineObservation& e : tracker_.reported(role)) {
            if (ranks) {
                seen.resize(std::max(seen.size(), std::size_t{number_of(e.worker)} + 1));
                if (seen[number_of(e.worker)]) continue;
                seen[number_of(e.worker)] = true;
            }
            const bool runs = guard_.listed() || now_ - e.heard_at < config().policy.engine_silent;
            if (const PoolIndex pool = pool_of_[role][number_of(e.engine)]) {
                ++reported[*pool];
                running[*pool] += runs ? 1 : 0;
            } else if (runs) {
                input.without_pool[role] = input.without_pool[role] + Replicas{1};
            }
        }
    }
    std::vector<PoolFacts> facts(pools.size());
    for (std::size_t i = 0; i < pools.size(); ++i) {
        const bool complete = !input.restraint[pools[i].role].ready_unknown;
        facts[i] = guard_.pools().look(i, Replicas{running[i]}, complete, now_);
        facts[i].workers = Replicas{reported[i]};
        facts[i].granted = count_of(limits_.pools, pools[i].name);
    }
    return facts;
}

std::vector<ObstacleResult> Planner::obstacles_of(Role role) const {
    std::vector<ObstacleResult> found;
    const auto add = [&found](const std::string& pool, const RoleFleet& replicas) {
        const Inventory::Constraints& told = replicas.inventory().constraints;
        if (told.unschedulable + told.disrupted > Replicas{0} || !told.obstacle.empty())
            found.push_back({pool, told.unschedulable, told.disrupted, told.obstacle});
    };
    const std::vector<PoolConfig>& pools = config().pools;
    if (pools.empty()) add("", fleet(role));
    for (std::size_t i = 0; i < pools.size(); ++i) {
        if (pools[i].role == role) add(pools[i].name, guard_.pools().fleet(i));
    }
    return found;
}

Gpus Planner::pool_gpus(std::size_t pool) const {
    constexpr Gpus most{1'000'000};  // keeps products far from overflow
    const Gpus of_role = policy_->capabilities()[config().pools[pool].role].num_gpu.value_or(Gpus{1});
    return guard_.pools().gpus(pool).value_or(std::min(most, of_role));
}

Gpus Planner::gpus_of(Role role, const PoolCounts& counts) const {
    constexpr Replicas most{1'000'000};
    Gpus sum{0};
    for (std::size_t i = 0; i < config().pools.size(); ++i) {
        const PoolConfig& pool = config().pools[i];
        if (pool.role == role)
            sum = sum + std::min(most, count_of(counts, pool.name).value_or(Replicas{0})) * pool_gpus(i);
    }
    return sum;
}

Gpus Planner::GpuUse::real(Gpus gpus) const {
    if (gpus >= nominal) return gpus - credit();
    // It is not known which replicas a lower count removes.
    const double share = static_cast<double>(gpus.count()) / static_cast<double>(nominal.count());
    constexpr double rounding = 1e-9;
    return Gpus{std::llround(std::ceil(share * static_cast<double>(expected.count()) - rounding))};
}

Planner::GpuUse Planner::gpu_use(Role role, std::optional<std::size_t> pool) const {
    GpuUse use;
    const auto add = [&use](const Inventory& told, Gpus each) {
        const auto gpus = [each](Replicas count) {
            return std::min(count, Replicas{1'000'000}) * std::min(each, Gpus{1'000'000});
        };
        const Gpus nominal = gpus(told.expected.value_or(Replicas{0}));
        use.nominal = use.nominal + nominal;
        use.expected = use.expected + told.workload.expected_gpus.value_or(nominal);
        use.terminating = use.terminating + told.workload.terminating_gpus.value_or(gpus(told.terminating));
    };
    const std::vector<PoolConfig>& pools = config().pools;
    if (pools.empty()) add(inventory(role), policy_->capabilities()[role].num_gpu.value_or(Gpus{1}));
    for (std::size_t i = 0; i < pools.size(); ++i) {
        if (pools[i].role == role && pool.value_or(i) == i)
            add(guard_.pools().fleet(i).inventory(), pool_gpus(i));
    }
    return use;
}

Gpus Planner::least_gpus(Role role) const {
    std::vector<PoolConfig> pools = config().pools;
    for (std::size_t i = 0; i < pools.size(); ++i) pools[i].gpus = pool_gpus(i).count();
    constexpr double most = 1e15;
    return Gpus{std::llround(std::min(most, minimum_gpus_of(pools, role, config().minimum(role), Gpus{1})))};
}

PoolCounts Planner::ready_pools() const {
    PoolCounts counts = observed_pools();
    for (std::size_t i = 0; i < counts.size(); ++i) counts[i].replicas = guard_.pools().fleet(i).ready();
    return counts;
}

PoolCounts Planner::terminating_pools() const {
    PoolCounts counts = observed_pools();
    for (std::size_t i = 0; i < counts.size(); ++i)
        counts[i].replicas = guard_.pools().fleet(i).inventory().terminating;
    return counts;
}

PoolCounts Planner::observed_pools() const {
    PoolCounts counts;
    for (std::size_t i = 0; i < config().pools.size(); ++i) {
        const RoleFleet& fleet = guard_.pools().fleet(i);
        counts.push_back({config().pools[i].name, fleet.desired().value_or(fleet.ready())});
    }
    return counts;
}

}  // namespace dynaplan::plan
