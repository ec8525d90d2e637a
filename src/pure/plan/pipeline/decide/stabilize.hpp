// Stage 4: may the role scale down? It does only if
//
// 1. the remaining replicas carry the forecast, and recompute the prefix cache of the others,
// 2. that has been true for the whole window, and
// 3. the scale-down rate allows it.
#pragma once

#include <vector>

#include "plan/fleet/recent_peak.hpp"
#include "plan/pipeline/decide/capacity.hpp"

namespace dynaplan::plan::pipeline {

class StabilizeStage {
public:
    [[nodiscard]] StageResult run(StageResult, const Demand&, const Capacity&, const RoleTick&,
                                  const PlannerConfig&, bool on_trial);
    [[nodiscard]] Seconds window(const Demand&, const RoleTick&, const PlannerConfig&) const;
    // When the next scale-down is allowed, if the load stays as it is.
    [[nodiscard]] std::optional<TimePoint> next_scale_down() const { return next_; }
    // The evidence for a scale-down has a gap.
    void resume() { last_count_.reset(); }

    template <class Archive>
    void archive(Archive& a) {
        a(enough_, last_count_, grew_at_, shrank_at_, shrank_from_, reversals_,
          Dropped<std::vector<TimePoint>>{}, shrank_at_load_, failed_);
        a.added(asked_);
    }

private:
    // A count that had to be raised again although the load had not risen.
    struct Failed {
        Replicas count{};
        double load = 0.0;
        TimePoint at{};
        template <class Archive>
        void archive(Archive& a) {
            a(count, load, at);
        }
    };
    void track_changes(const Demand&, const RoleTick&, bool planned);

    RecentPeak enough_;  // the counts that recent ticks found sufficient
    std::optional<Replicas> last_count_;
    std::optional<TimePoint> grew_at_;
    std::optional<TimePoint> shrank_at_;
    RecentPeak shrank_from_;
    double shrank_at_load_ = 0.0;
    Failed failed_;
    std::vector<TimePoint> reversals_;  // changes of direction that followed each other closely
    Replicas asked_{};                  // by the last recommendation
    std::optional<TimePoint> next_;
};

}  // namespace dynaplan::plan::pipeline
