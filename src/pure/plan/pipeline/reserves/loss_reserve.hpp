// Replicas that keep being lost, as on spot nodes, are missing until their replacements have started. The
// role keeps enough replicas in reserve that such times stay within its error budget.
#pragma once

#include <vector>

#include "plan/pipeline/demand/demand.hpp"

namespace dynaplan::plan::pipeline {

struct LossNeed {
    double share = 0.0;       // of its replicas that the role must be able to lose; 0 unless losses recur
    std::int64_t losses = 0;  // that came
    Seconds within{0.0};      // this time
};

class LossRecord {
public:
    // Call at each tick, with the share of the requests that miss. `reserved` is whether the role had a
    // reserve.
    void observe(const RoleTick&, double missed, bool reserved);
    [[nodiscard]] LossNeed need(double error_budget) const;
    void forget(TimePoint from, TimePoint until);

    template <class Archive>
    void archive(Archive& a) {
        a(losses_, since_, now_, had_, missing_, bare_s_, missed_s_);
    }

private:
    struct Loss {
        TimePoint at{};
        double share = 0.0;    // of the replicas that were missing, with those of earlier losses
        double seconds = 0.0;  // until they were replaced, or until the next loss
        bool reserved = false;
        bool is_outage = false;
        template <class Archive>
        void archive(Archive& a) {
            a(at, share, seconds, reserved);
            a.added(is_outage);
        }
    };
    [[nodiscard]] double harm() const;  // the share of the requests that miss during a loss
    [[nodiscard]] double missed_s(double covered_share) const;
    [[nodiscard]] bool losses_go_on() const;

    std::vector<Loss> losses_;        // the oldest first
    std::optional<TimePoint> since_;  // the list is complete from then on
    TimePoint now_{};
    Replicas had_{};      // the most that have been ready, of those that are still wanted
    Replicas missing_{};  // of those, at the last tick
    // Decayed sums of the time in which replicas were missing without a reserve, and of its misses.
    double bare_s_ = 0.0;
    double missed_s_ = 0.0;
};

}  // namespace dynaplan::plan::pipeline
