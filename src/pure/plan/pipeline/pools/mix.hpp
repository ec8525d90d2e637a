// The stage mix: how many replicas of each pool give the capacity that the role wants?
//
// The earlier stages see a role of like replicas, those of the reference pool, and this stage acts as their
// scheduler. What it orders for a move, a fallback, a probe or a loss stays hidden from them.
#pragma once

#include <algorithm>
#include <vector>

#include "plan/pipeline/demand/role_tick.hpp"
#include "plan/pipeline/pools/mix_search.hpp"
#include "plan/pipeline/pools/pool_record.hpp"

namespace dynaplan::plan::pipeline {

// One of the role's pools at a tick. Counts leave out stuck replicas, of which the disrupted ones still
// serve.
struct PoolView {
    std::size_t index = 0;  // in the configuration
    std::int64_t ready = 0;
    std::int64_t desired = 0;
    std::int64_t stuck = 0;
    std::int64_t disrupted = 0;
    std::int64_t terminating = 0;
    std::int64_t unready_kept = 0;  // a lower count removes a serving replica before these
    std::int64_t most = 0;          // if it had stock
    std::int64_t minimum = 0;       // with the stuck ones
    std::int64_t min_available = 0;
    bool is_short = false;
    bool may_come = false;  // its missing replicas are merely late
    bool known = false;     // its speed
    bool too_slow = false;
    // While its speed is unknown or stale: the most that a replica may turn out to carry.
    std::optional<double> hoped;
    double startup_s = 0.0;
    std::optional<Replicas> granted;  // by shared budgets, with the stuck ones

    [[nodiscard]] std::int64_t serving() const { return std::min(ready, desired); }
    // Replicas that start have their GPUs too, unless the pool has no stock.
    [[nodiscard]] std::int64_t holding() const {
        return std::max(ready, is_short && !may_come ? 0 : desired);
    }
};

// A role's pools at a tick. `offers` and all counts are in the order of `pools`.
struct Market {
    std::vector<PoolView> pools;
    std::vector<Offer> offers;
    PoolIndex reference;        // in the configuration
    bool all_too_slow = false;  // of the pools that are measured
    bool supersedes = false;    // a change replaces a decision that is not acknowledged
    bool keeps_all = false;     // engines are missing, so no replica goes for the sake of another
    bool advises = false;       // nobody carries the counts out, so they are the final mixture
    bool after_loss = false;    // requests may miss because a pool has lost replicas
    double elapsed = 0.0;       // since the last tick
};

template <class Count>
Counts counts_of(const Market& market, const Count& count) {
    Counts counts(market.pools.size());
    std::ranges::transform(market.pools, counts.begin(), count);
    return counts;
}

// Loads are in replicas of the reference pool.
struct MixDemand {
    Replicas wanted{};
    double forecast = 0.0;  // with headroom, not rounded
    double present = 0.0;   // what must not wait for a slow start
    double load = 0.0;
    bool surges = false;  // overloaded, or the count is far above the forecast
    Seconds cover_time{};
    Amounts least{};
};

struct MixRoom {
    Amounts limit{};  // for the counts that are ordered
    Amounts free{};   // for those, and for the replicas that have yet to stop
};

struct MixProposal {
    Counts plan;    // the mixture to arrive at
    Counts target;  // what to order now
    std::vector<PoolReason> reasons;
    double capacity = 0.0;  // of the replicas that are asked for
    bool lacks_stock = false;
};

class MixStage {
public:
    void configure(const PlannerConfig&, Role);
    // Call once per tick. Rewrites the counts of the tick in replicas of the reference pool.
    [[nodiscard]] Market observe(RoleTick&, const TickInput&, PoolSpeeds&, std::optional<Gpus>,
                                 const PlannerConfig&);
    // Call once per tick, before propose().
    void follow(const MixDemand&);
    [[nodiscard]] MixProposal propose(const Market&, const MixDemand&, const MixRoom&) const;
    // Returns the count that the role has been given.
    Replicas commit(const Market&, const MixDemand&, const MixProposal&);
    // The pool that should be the reference for the mixture, if that is not the present one.
    [[nodiscard]] static PoolIndex next_reference(const Market&, const Counts& plan, PoolIndex present);
    // A replica of the new reference pool has this capacity in those of the old one.
    void change_unit(double capacity);
    [[nodiscard]] const PoolRecord& record(const PoolView& pool) const { return records_[pool.index]; }

    template <class Archive>
    void archive(Archive& a) {
        a(records_, granted_, now_, Dropped<double>{}, recent_need_, covered_load_, Dropped<bool>{},
          moved_at_);
        if constexpr (Archive::reading) match_pools(records_, config_);
    }

private:
    [[nodiscard]] Market market_of(const TickInput&, const PoolSpeeds&, std::optional<Gpus>,
                                   const PlannerConfig&) const;
    void set_prices(Market&) const;
    void count_as_reference(RoleTick&, Market&, const TickInput&);
    void set_startup(RoleTick&, const Market&) const;
    [[nodiscard]] Wanted wanted_of(const MixDemand&) const;
    [[nodiscard]] std::vector<std::size_t> likeliest_stock_first(const Market&) const;
    [[nodiscard]] PoolIndex bridge_of(const Market&, const Counts& plan, bool overloaded) const;
    [[nodiscard]] Counts probes_of(const Market&, const Counts& plan, bool at_any_price) const;

    Role role_{};
    Rules rules_;
    std::vector<PoolConfig> config_;
    std::vector<PoolRecord> records_;  // of all pools; those of the other role stay empty
    std::optional<Replicas> granted_;
    std::optional<TimePoint> now_;
    std::optional<TimePoint> moved_at_;
    double elapsed_ = 0.0;  // since the last tick
    double recent_need_ = 0.0;
    double covered_load_ = 0.0;
};

}  // namespace dynaplan::plan::pipeline
