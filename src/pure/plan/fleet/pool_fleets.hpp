// The replicas of each pool, and which pool each worker belongs to. Pools are numbered as in the
// configuration.
#pragma once

#include <map>
#include <span>
#include <string>
#include <vector>

#include "core/config.hpp"
#include "core/tick.hpp"
#include "plan/fleet/role_fleet.hpp"

namespace dynaplan::plan {

using PoolIndex = std::optional<std::size_t>;  // empty: no pool

// Orders what is stored for each pool as the configuration lists the pools. A new pool starts empty.
template <class State>
void match_pools(std::vector<State>& states, std::span<const PoolConfig> pools) {
    std::vector<State> matched(pools.size());
    for (std::size_t i = 0; i < pools.size(); ++i) {
        const auto known = std::ranges::find(states, pools[i].name, &State::name);
        if (known != states.end()) matched[i] = std::exchange(*known, {});
        matched[i].name = pools[i].name;
    }
    states = std::move(matched);
}

class PoolFleets {
public:
    void configure(const PlannerConfig&);
    [[nodiscard]] bool empty() const { return pools_.empty(); }

    void join(const EngineJoined&);
    template <class Test>
    void forget_workers_if(const Test& gone) {
        std::erase_if(members_, [&](const auto& member) { return gone(member.first); });
    }
    void forget_worker(const std::string& worker_id) { members_.erase(worker_id); }
    [[nodiscard]] PoolIndex pool_of(Role, const std::string& worker_id) const;
    [[nodiscard]] Replicas in_two_pools(Role) const;
    // Of one replica: the configuration's count, or else the inventory's, or else that of its last engine.
    [[nodiscard]] std::optional<Gpus> gpus(std::size_t pool) const;

    // Returns the sum of the role's pools, or nothing if the event names none of them.
    std::optional<InventoryRead> take(const InventoryRead&, TimePoint now);
    void set_open(const PoolCounts&, TimePoint at);
    void conclude(const PoolCounts&, bool applied, TimePoint at);
    void forget_targets(TimePoint now);
    void heard_new_engine(Role role, const std::string& worker_id, TimePoint now) {
        if (const PoolIndex pool = pool_of(role, worker_id)) pools_[*pool].fleet.heard_new_engine(now);
    }
    // `running` workers count as ready unless an inventory says otherwise. `complete` is false while more may
    // run.
    PoolFacts look(std::size_t pool, Replicas running, bool complete, TimePoint now);
    [[nodiscard]] const RoleFleet& fleet(std::size_t pool) const { return pools_[pool].fleet; }

    template <class Archive>
    void archive(Archive& a) {
        std::vector<std::pair<std::string, Member>> members{members_.begin(), members_.end()};
        a(pools_, members);
        if constexpr (Archive::reading) {
            members_ = {members.begin(), members.end()};
            match_pools(pools_, config_);
        }
    }

private:
    struct Pool {
        std::string name;
        RoleFleet fleet;
        Replicas unschedulable{};
        StartupMeter starts;  // unlike the fleet's own, it goes on measuring an order that is overdue
        Replicas ordered{};
        std::optional<Seconds> startup;
        std::optional<Gpus> engine_gpus;
        Replicas ready{};
        std::optional<TimePoint> rose_at;
        template <class Archive>
        void archive(Archive& a) {
            a(name, fleet, unschedulable, starts, ordered, startup, engine_gpus, ready, rose_at);
        }
    };
    struct Member {
        Role role{};
        std::string pool;
        bool claimed_twice = false;
        template <class Archive>
        void archive(Archive& a) {
            a(role, pool, claimed_twice);
        }
    };
    [[nodiscard]] PoolIndex find(Role, const std::string& name) const;
    Seconds configure_fleet(Pool&) const;
    static void measure_start(Pool&, bool complete, TimePoint now);

    std::vector<PoolConfig> config_;
    Seconds assumed_startup_{};
    Seconds deadline_{};  // 0: by each pool's start-up time
    std::vector<Pool> pools_;
    std::map<std::string, Member> members_;  // by worker
};

}  // namespace dynaplan::plan
