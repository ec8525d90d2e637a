// Stage 4: has a lower count been enough for long enough, and would the remaining replicas cope?
// Every scale-down rule is here.
#pragma once

#include <vector>

#include "plan/fleet/recent_peak.hpp"
#include "plan/pipeline/capacity.hpp"

namespace dynaplan::plan::pipeline {

// A count that was tried at a constant load and had to be raised again.
struct TooFew {
    Replicas count{};
    double load = 0.0;
    TimePoint at{};
    template <class Archive>
    void archive(Archive& a) {
        a(count, load, at);
    }
};

// The scale-down window for a startup time, after `regrets` recent scale-downs were reversed.
[[nodiscard]] Seconds scale_down_window(const PlannerConfig&, Seconds startup, std::size_t regrets);

class StabilizeStage {
public:
    [[nodiscard]] StageResult run(StageResult, const Demand&, const Capacity&, const RoleTick&,
                                  const PlannerConfig&);
    [[nodiscard]] Seconds window(const RoleTick&, const PlannerConfig&) const;
    // The evidence for a scale-down has a gap.
    void resume() { standing_.reset(); }

    template <class Archive>
    void archive(Archive& a) {
        a(enough_, standing_, grew_at_, shrank_at_, shrank_from_, reversals_, regrets_, shrank_at_load_,
          too_few_);
    }

private:
    void track_changes(const Demand&, const RoleTick&);

    RecentPeak enough_;  // the counts that recent ticks found sufficient
    std::optional<Replicas> standing_;
    std::optional<TimePoint> grew_at_;
    std::optional<TimePoint> shrank_at_;
    RecentPeak shrank_from_;
    double shrank_at_load_ = 0.0;
    TooFew too_few_;
    std::vector<TimePoint> reversals_;
    std::vector<TimePoint> regrets_;  // reversals of a scale-down
};

}  // namespace dynaplan::plan::pipeline
