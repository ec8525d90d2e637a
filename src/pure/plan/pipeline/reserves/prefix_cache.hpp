// The prefix cache is capacity. A replica that goes takes hits along, and the prompts then cost more. So does
// a queue, because the cache drops what the waiting requests would have found.
#pragma once

#include <optional>

#include "plan/pipeline/demand/demand.hpp"
#include "plan/pipeline/demand/headroom.hpp"

namespace dynaplan::plan::pipeline {

struct CacheNeed {
    double saved = 0.0;    // the load that the hits take off the engines
    double at_risk = 0.0;  // the part of that which goes with the replicas that hold it
    bool queue_stands = false;
    Replicas replicas{};   // that keep the hits, after fewer have lost them
    Replicas with_room{};  // the same for a somewhat higher load; a scale-down leaves that many
};

// The last scale-down, while it can still fail.
struct CacheStep {
    Replicas from{};
    double removed_share = 0.0;
    double hit_rate = 0.0;  // before it
    bool ordered = false;   // and no loss
    double seconds = 0.0;
    Work work{};  // of its first moments
    template <class Archive>
    void archive(Archive& a) {
        a(from, removed_share, hit_rate, ordered, seconds, work);
    }
};

// A queue stood while the hit rate fell. Loads are without any hits.
struct CacheCollapse {
    Replicas enough{};  // the count to return to,
    double load = 0.0;  // and the load then
    Replicas rescue{};  // refills the caches; 0 once the queue has gone
    double wait_s = 0.0;
    double age_s = 0.0;
    template <class Archive>
    void archive(Archive& a) {
        a(enough, load, rescue, wait_s, age_s);
    }
};

class PrefixCacheWatch {
public:
    // Call once per tick. `work` is that of the measuring interval that it ended, if any.
    [[nodiscard]] CacheNeed run(const Work& work, const Cost&, const Demand&, const Capacity&,
                                const RoleTick&);
    // Only the hits at risk have prevented a scale-down for so long. The doubt fades, so that it gets tested.
    void hold(double seconds);
    void forget_collapse() { collapse_.reset(); }
    // The unit of load has changed.
    void scale(double factor);
    // A replica of the new reference pool has this capacity in those of the old one.
    void change_unit(double capacity);

    template <class Archive>
    void archive(Archive& a) {
        a(risk_, calm_computed_, calm_s_, failing_s_, warming_s_, ready_, step_, collapse_);
    }

private:
    void follow_step(const Work&, const Cost&, const RoleTick&);
    void note_collapse(double bare_load, Replicas for_bare_load, const RoleTick&);
    [[nodiscard]] Replicas remembered(double bare_load) const;

    double risk_ = 1.0;           // the share of a replica's hits that no other replica has
    double calm_computed_ = 1.0;  // the share of the prompt tokens that is computed while no queue stands
    double calm_s_ = 0.0;
    double failing_s_ = 0.0;  // how much longer a queue has stood beside a fallen hit rate than not
    double warming_s_ = 0.0;  // until the caches of new replicas have filled
    Replicas ready_{};
    std::optional<CacheStep> step_;
    std::optional<CacheCollapse> collapse_;
};

}  // namespace dynaplan::plan::pipeline
