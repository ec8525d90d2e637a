// Stage 3: how many replicas cover the demand, the backlog, any breach seen now, and the schedule?
#pragma once

#include "plan/pipeline/decide/capacity.hpp"
#include "plan/pipeline/decide/scheduled.hpp"

namespace dynaplan::plan::pipeline {

struct Recommendation {
    StageResult result;
    std::optional<Replicas> needed;  // for the demand alone; empty if it is unknown
    bool ready_suffice = false;      // the ready replicas carry the present load within the targets
    bool from_traffic = false;       // a traffic reading set the count
    std::optional<Hold> hold;        // growth is held because it did not help
    Scheduled scheduled;
};

struct Attempt {  // the fleet during a breach, before it grew
    Replicas ready{};
    double served = 0.0;
    double latency = 0.0;
    template <class Archive>
    void archive(Archive& a) {
        a(ready, served, latency);
    }
};

class RecommendStage {
public:
    // `joining`: the other role is about to order, which blocks this one until the order is acknowledged.
    [[nodiscard]] Recommendation run(const Demand&, const Capacity&, const RoleTick&, const PlannerConfig&,
                                     bool joining) const;
    // Call once per tick, before run().
    void observe(const Demand&, const RoleTick&);
    void resume() { steady_.reset(); }

    template <class Archive>
    void archive(Archive& a) {
        a(breach_since_, sudden_, last_count_, ordered_for_, attempt_, failures_, failed_at_);
        a.added(steady_, failed_load_, failed_served_);
    }

private:
    [[nodiscard]] Replicas for_demand(const Demand&, const Capacity&, const RoleTick&, bool joining) const;

    std::optional<TimePoint> breach_since_;
    bool sudden_ = false;  // the breach was severe from its first tick
    Replicas last_count_{};
    std::optional<double> ordered_for_;  // the forecast when the count last changed
    std::optional<Attempt> attempt_;
    double failures_ = 0.0;
    TimePoint failed_at_{};
    double failed_load_ = 0.0;  // the hold ends when the load or the served part of it is far higher
    double failed_served_ = 0.0;
    std::optional<std::pair<Replicas, TimePoint>> steady_;  // the ready count, and since when it is measured
};

}  // namespace dynaplan::plan::pipeline
