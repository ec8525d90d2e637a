// May the role scale down? It does only if
//
// 1. the remaining replicas carry the forecast,
// 2. that has been true for the whole window,
// 3. their load is at most a step above what a replica has been seen to carry, and
// 4. the scale-down rate allows it.
#pragma once

#include <vector>

#include "plan/fleet/recent_peak.hpp"
#include "plan/pipeline/claims/recommendation.hpp"
#include "plan/pipeline/facts/facts.hpp"

namespace dynaplan::plan::pipeline {

struct Stabilized {
    StageResult result;
    Seconds window{0.0};
    std::optional<TimePoint> scale_down_at{};  // when the next one is allowed, if the load stays as it is
    // If this stage refuses a scale-down: the count that would do without queues and breaches.
    std::optional<Replicas> enough{};
    std::optional<Replicas> unpaced{};  // the lower count that only the rate prevents
};

class StabilizeStage {
public:
    // `without_spare` is the role's own count, if it also has spare replicas.
    [[nodiscard]] Stabilized run(const Recommendation&, const Facts&, std::optional<Replicas> without_spare,
                                 const PlannerConfig&);
    // The same work has become a load that is `factor` times as high. Counts that a far too high price has
    // asked for are no reason to wait.
    void scale(double factor) {
        constexpr double clear_fall = 0.5;
        if (factor < clear_fall) enough_.scale(factor);
    }
    // The evidence for a scale-down has a gap.
    void resume() { last_count_.reset(); }

    template <class Archive>
    void archive(Archive& a) {
        Dropped<std::optional<TimePoint>> gone_time;
        Dropped<std::vector<TimePoint>> gone_times;
        a(enough_, last_count_, gone_time, gone_time, shrank_from_, gone_times, gone_times, Dropped<double>{},
          Dropped<std::array<double, 3>>{});
        a.added(asked_, tuned_window_, promised_at_);
    }

private:
    void track_changes(const RoleTick&);

    RecentPeak enough_;  // the counts that recent ticks found sufficient
    std::optional<Replicas> last_count_;
    RecentPeak shrank_from_;
    Replicas asked_{};           // by the last recommendation
    Seconds tuned_window_{0.0};  // of the last tick; 0 if a setting fixed it
    std::optional<TimePoint> promised_at_;
};

}  // namespace dynaplan::plan::pipeline
