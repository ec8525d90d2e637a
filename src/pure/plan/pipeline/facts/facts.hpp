// What is known of one role at a tick. The stages that decide get these as constants.
#pragma once

#include "backtest/candidates.hpp"
#include "plan/pipeline/facts/capacity.hpp"
#include "plan/pipeline/pools/mix.hpp"
#include "plan/pipeline/reserves/loss_reserve.hpp"
#include "plan/pipeline/reserves/prefix_cache.hpp"
#include "plan/pipeline/trials/growth_check.hpp"

namespace dynaplan::plan::pipeline {

// What the inventory and the engines have reported.
struct Reports {
    RoleTick tick;
    Market market;  // empty without pools
    Work work;      // of the measuring interval that this tick ended, if any

    [[nodiscard]] std::optional<Replicas> maximum(const PlannerConfig& config) const {
        return tick.restraint.scheduled_maximum ? tick.restraint.scheduled_maximum
                                                : config.maximum(tick.role);
    }
};

// The load and the capacity that follow from the reports. Symptoms have their whole level.
struct Measurement : Reports {
    Demand demand;
    Capacity capacity;
    Needs load_needs;     // of the most load and of its forecast, without the tuned minimum
    bool breach = false;  // of the engines: sudden and severe, or lasting

    // The tuner counts replicas without a learned limit.
    // The replicas for the present load if each has the least capacity, or 0 if that is about the likely one.
    [[nodiscard]] Replicas at_least_capacity() const {
        if (demand.doubt.understated <= 0.0) return Replicas{0};
        return tick.replicas_for(demand.load + demand.doubt.likely() + demand.doubt.understated);
    }
    [[nodiscard]] Replicas tuned_minimum() const {
        return tick.replicas_for(static_cast<double>(demand.minimum.count()) * tick.ranks /
                                 capacity.usable_share);
    }
    [[nodiscard]] double dead_band() const { return backtest::dead_band(demand.load, demand.level_swing); }
    [[nodiscard]] bool has_room() const {
        return demand.measured && !demand.overloaded && !tick.fleet.breach;
    }
};

// The replicas that finish the backlogs of batch work in time, beside the load.
struct DeadlineNeed {
    Replicas replicas{};
    Replicas urgent{};   // of those, the ones that rank as load, because no time is left over
    Replicas prepaid{};  // that backlogs may use whatever their deadlines
    template <class Archive>
    void archive(Archive& a) {
        a(replicas, urgent, prepaid);
    }
};

struct UnheardNeed {
    Replicas replicas{};
    std::optional<Replicas> enough{};  // the count before a step whose replicas are not heard either
};

// The same with what trials have found. A breach that replicas did not cure is no breach here.
struct Facts : Measurement {
    Misses misses;  // of `work`, that more replicas might prevent
    Growth growth;
    std::optional<Replicas> needed;     // for the demand alone; empty if it is unknown
    std::optional<Replicas> last_need;  // of the last load, while too few replicas serve to measure it
    DeadlineNeed deadline{};
    UnheardNeed unheard{};
    CacheNeed cache{};
    LossNeed losses{};
    Replicas lasting{};  // what the least load has needed throughout a startup time

    // The count that carries `load` after a loss. 0 without such a reserve.
    [[nodiscard]] Replicas with_loss_reserve(double load) const {
        if (!(losses.share > 0.0) || !demand.measured) return Replicas{0};
        const Replicas needed = tick.replicas_for(capacity.engines_for(load));
        const Replicas count = tick.replicas_for(capacity.engines_for(load) / (1.0 - losses.share));
        return std::max(needed + Replicas{needed > Replicas{0} ? 1 : 0}, count);
    }
    // The count that stays while the load is unknown.
    [[nodiscard]] Replicas kept_unmeasured() const {
        return std::min(tick.counted_replicas, unheard.enough.value_or(tick.counted_replicas));
    }
};

// The role's own engines account for most of its late requests.
inline bool shows_late(const Measurement& c, double late) {
    const Misses own = estimated_misses(c.work);
    return late > 0.0 &&
           2.0 * (own.ttft + own.itl + ratio(c.work.unavoidable_requests, c.work.requests)) > late;
}

}  // namespace dynaplan::plan::pipeline
