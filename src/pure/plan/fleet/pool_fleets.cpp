#include "plan/fleet/pool_fleets.hpp"

#include <algorithm>

namespace dynaplan::plan {

namespace {

// A needless fallback costs a few minutes of a replica, and a late one costs requests.
constexpr double overdue_startups = 1.25;
constexpr Seconds overdue_slack{15.0};       // for the acknowledgement and the next inventory
constexpr double stock_wait_startups = 4.0;  // a start that takes longer has waited for stock,
constexpr Seconds least_stock_wait{600.0};   // unless it takes less than this
constexpr Seconds first_stock_wait{1800.0};  // the same before any start has been measured
constexpr Seconds longest_node_wait{900.0};  // Cluster Autoscaler gives a node up after this time

}  // namespace

void PoolFleets::configure(const PlannerConfig& config) {
    config_ = config.pools;
    assumed_startup_ = config.startup_time;
    deadline_ = config.policy.guard_deadline;
    match_pools(pools_, config_);
    if (pools_.empty()) members_.clear();
}

// A role's only pool needs no name.
PoolIndex PoolFleets::find(Role role, const std::string& name) const {
    if (name.empty() && std::ranges::count(config_, role, &PoolConfig::role) != 1) return std::nullopt;
    for (std::size_t i = 0; i < config_.size(); ++i) {
        if (config_[i].role == role && (name.empty() || config_[i].name == name)) return i;
    }
    return std::nullopt;
}

void PoolFleets::join(const EngineJoined& e) {
    if (pools_.empty() || e.pool.empty()) return;
    Member& member = members_.try_emplace(e.engine.worker_id, Member{e.role, e.pool}).first->second;
    if (!find(member.role, member.pool)) member = {e.role, e.pool};
    member.claimed_twice = member.claimed_twice || member.pool != e.pool;
    if (const PoolIndex index = find(member.role, member.pool); index && e.capabilities.num_gpu)
        pools_[*index].engine_gpus = e.capabilities.num_gpu;
}

std::optional<Gpus> PoolFleets::gpus(std::size_t pool) const {
    constexpr Gpus most{1'000'000};  // keeps products far from overflow
    if (config_[pool].gpus) return Gpus{*config_[pool].gpus};
    const std::optional<Gpus> stated =
        pools_[pool].fleet.gpus() ? pools_[pool].fleet.gpus() : pools_[pool].engine_gpus;
    return std::min(stated, std::optional{most});
}

PoolIndex PoolFleets::pool_of(Role role, const std::string& worker_id) const {
    const auto member = members_.find(worker_id);
    return find(role, member == members_.end() ? std::string{} : member->second.pool);
}

Replicas PoolFleets::in_two_pools(Role role) const {
    return Replicas{std::ranges::count_if(members_, [role](const auto& member) {
        return member.second.claimed_twice && member.second.role == role;
    })};
}

// Returns the pool's usual start-up time.
Seconds PoolFleets::configure_fleet(Pool& pool) const {
    const Seconds usual = pool.startup.value_or(assumed_startup_);
    pool.fleet.configure(
        {deadline_ > Seconds{0.0} ? deadline_ : overdue_startups * usual + overdue_slack, usual, false});
    return usual;
}

std::optional<InventoryRead> PoolFleets::take(const InventoryRead& read, TimePoint now) {
    const PoolIndex index = find(read.role, read.pool);
    if (!index) return std::nullopt;
    configure_fleet(pools_[*index]);
    pools_[*index].fleet.take(read, now);
    pools_[*index].unschedulable = read.unschedulable;
    if (std::ranges::count(config_, read.role, &PoolConfig::role) == 1) return read;
    InventoryRead sum{read.role, Replicas{0}, Replicas{0}};
    sum.missing = true;
    const auto add = [](std::optional<Replicas>& total, const std::optional<Replicas>& count) {
        constexpr Replicas most{1'000'000'000};  // keeps the sum far from overflow
        total = total && count ? std::optional{*total + std::min(*count, most)} : std::nullopt;
    };
    for (std::size_t i = 0; i < pools_.size(); ++i) {
        if (config_[i].role != read.role) continue;
        const Inventory& own = pools_[i].fleet.inventory();
        add(sum.ready, own.ready);
        add(sum.expected, own.expected);
        sum.rolling = sum.rolling || own.rolling;
        sum.missing = sum.missing && own.workload.missing_since;
    }
    return sum;
}

void PoolFleets::set_open(const PoolCounts& counts, TimePoint at) {
    for (Pool& pool : pools_) pool.fleet.set_open(count_of(counts, pool.name), at);
}

void PoolFleets::conclude(const PoolCounts& counts, bool applied, TimePoint at) {
    for (Pool& pool : pools_) {
        const std::optional<Replicas> count = count_of(counts, pool.name);
        if (count && applied) pool.fleet.accept(*count, at);
        if (count && !applied) pool.fleet.reject(at);
    }
}

void PoolFleets::forget_targets(TimePoint now) {
    for (Pool& pool : pools_) pool.fleet.forget_targets(now);
}

void PoolFleets::measure_start(Pool& pool, bool complete, TimePoint now) {
    const RoleFleet& fleet = pool.fleet;
    const Replicas desired = fleet.desired().value_or(fleet.ready());
    if (std::exchange(pool.ordered, desired) != desired)
        pool.starts.ordered(desired, fleet.ready(), fleet.changing_since().value_or(now));
    const Seconds longest =
        pool.startup ? std::max(stock_wait_startups * *pool.startup, least_stock_wait) : first_stock_wait;
    if (fleet.lost() + pool.unschedulable > Replicas{0} || pool.starts.waiting(now) > longest)
        pool.starts.forget_orders();
    if (pool.starts.highest_order() == Replicas{0}) return;
    pool.starts.counted(fleet.ready(), complete, now);
    pool.starts.expire(now);
    pool.startup = pool.starts.median();
}

PoolFacts PoolFleets::look(std::size_t index, Replicas running, bool complete, TimePoint now) {
    Pool& pool = pools_[index];
    RoleFleet& fleet = pool.fleet;
    const Seconds usual = configure_fleet(pool);
    fleet.drop_stale_inventory(running);
    complete = complete || fleet.inventory().ready;
    fleet.reconcile(fleet.inventory().ready.value_or(running), complete, now);
    measure_start(pool, complete, now);
    if (fleet.ready() > std::exchange(pool.ready, fleet.ready())) pool.rose_at = now;
    // While replicas keep coming, the late ones are taken to be on their way. They meet the oldest order
    // first.
    const bool delivers =
        (pool.rose_at && now - *pool.rose_at < (overdue_startups - 1.0) * usual + overdue_slack) ||
        (pool.starts.highest_order() > Replicas{0} && pool.starts.waiting(now) < fleet.deadline());

    constexpr Replicas most{1'000'000};  // keeps absurd counts far from overflow
    PoolFacts facts;
    facts.ready = std::min(most, fleet.ready());
    facts.desired = std::min(most, fleet.desired().value_or(facts.ready));
    const Replicas missing = std::max(Replicas{0}, facts.desired - facts.ready);
    facts.lost = std::min(fleet.lost(), missing);
    facts.overdue =
        std::min(std::max(delivers ? Replicas{0} : fleet.overdue(now), pool.unschedulable - facts.lost),
                 missing - facts.lost);
    facts.may_come = deadline_ <= Seconds{0.0} && facts.overdue > Replicas{0} &&
                     facts.lost + pool.unschedulable == Replicas{0} &&
                     fleet.starting_since() > now - std::max(longest_node_wait, stock_wait_startups * usual);
    facts.unready_kept = std::min(fleet.unready_kept(), missing);
    facts.terminating = std::min(most, fleet.inventory().terminating);
    facts.disrupted = std::min({fleet.inventory().constraints.disrupted, facts.ready, facts.desired});
    facts.min_replicas = fleet.inventory().constraints.min_replicas;
    facts.min_available = fleet.inventory().constraints.min_available;
    facts.rolling = fleet.inventory().rolling;
    facts.startup = pool.startup;
    facts.gpus = gpus(index);
    facts.watts = fleet.watts();
    return facts;
}

}  // namespace dynaplan::plan
