// Keeps the outcomes of the last minute, and the demand that the engines have not served. Both expire when
// their source stops reporting. A frontend or gateway sees more than the engines do, and so outranks them.
#pragma once

#include <optional>
#include <utility>
#include <vector>

#include "core/archive.hpp"
#include "core/config.hpp"
#include "plan/pipeline/measure/histogram.hpp"
#include "plan/pipeline/measure/work.hpp"

namespace dynaplan::plan::pipeline {

// The shares of requests that miss each target.
struct Misses {
    double ttft = 0.0;
    double itl = 0.0;
};

class Evidence {
public:
    void take(const LatencyObserved&, TimePoint now, const PlannerConfig&);
    void take(const UnservedObserved&, TimePoint now, Mode);
    // Ends a measuring interval, and adds its unserved demand to the work of the roles.
    void close(PerRole<Work>&, TimePoint now, const PlannerConfig&);
    // After a gap, only `can_wake` and `readable_until` still hold.
    void resume();

    [[nodiscard]] std::optional<MeasuredOutcomes> measured(TimePoint now) const;
    [[nodiscard]] std::optional<double> waiting(Role role) const { return waiting_[role]; }
    // The growth of the queues in the last interval, per second and without its largest step.
    [[nodiscard]] double steady_growth() const { return steady_growth_; }
    [[nodiscard]] std::optional<double> rejected_rps() const {
        return std::max(rejected_rps_, engine_rejected_rps_);
    }
    [[nodiscard]] bool rejected_at_engines() const { return engine_rejected_rps_ > rejected_rps_; }
    // Whether any request was rejected in the window of `measured`. The rate is that of one interval.
    [[nodiscard]] bool has_rejections() const;
    // Whether the TTFT is measured in front of the engines, and not completed from the length of a queue.
    [[nodiscard]] bool sees_first_tokens(TimePoint now) const { return frontend_until_ >= now; }
    // Whether anything reports what happens to requests before they reach an engine.
    [[nodiscard]] bool sees_entry(TimePoint now) const {
        return frontend_until_ >= now || waiting_.prefill || waiting_.decode || rejected_rps_;
    }
    // The estimated misses of an interval, corrected by the latest outcomes. `work` says which misses more
    // replicas would not prevent; those are left out.
    [[nodiscard]] Misses corrected(Misses estimated, const Work& work) const;
    // When a request was last seen that no engine served.
    [[nodiscard]] std::optional<TimePoint> unserved_at() const { return unserved_at_; }
    // Until when the last figures of a frontend or gateway held; empty if none has ever given any.
    [[nodiscard]] std::optional<TimePoint> readable_until() const { return readable_until_; }
    [[nodiscard]] std::optional<bool> can_wake() const { return can_wake_; }
    [[nodiscard]] TimePoint can_wake_since() const { return can_wake_since_; }

    template <class Archive>
    void archive(Archive& a) {
        a(open_, closed_, arrived_, first_tokens_, overdue_, latency_until_, unserved_until_, waiting_,
          growth_, unserved_s_, growth_per_s_, rejected_rps_, unserved_at_, can_wake_, can_wake_since_);
        a.added(frontend_until_, engines_until_, engine_rejected_, engine_s_, engine_rejected_rps_, waited_s_,
                readable_until_, largest_step_, steady_growth_, in_one_bucket_);
    }

private:
    // One measuring interval. A request counts once: at its first token, or as soon as it is overdue.
    struct Interval {
        TimePoint end{};
        double seconds = 0.0;
        double requests = 0.0;
        Bounded late;  // of `requests`
        double first_tokens = 0.0;
        double ttft_ms = 0.0;  // sum
        double tokens = 0.0;
        double itl_ms = 0.0;  // sum
        double slow_tokens = 0.0;
        double slow_share = 0.0;  // of the requests, those with a mean ITL above the target
        double decodes = 0.0;     // the weight of that share
        double rejected = 0.0;
        double ended = 0.0;     // requests whose mean ITL was measured,
        double slow = 0.0;      // and those above the target,
        double slow_min = 0.0;  // with the bounds of the histograms
        double slow_max = 0.0;
        double unspread = 0.0;       // of `ended`: their histogram shows only the mean,
        double unspread_slow = 0.0;  // which is above the target
        double departed = 0.0;       // of `first_tokens`; `ttft_ms` leaves them out
        double preempted = 0.0;
        template <class Archive>
        void archive(Archive& a) {
            a(end, seconds, requests, late, first_tokens, ttft_ms, tokens, itl_ms, slow_tokens, slow_share,
              rejected, Dropped<double>{}, decodes);
            a.added(ended, slow);
            if constexpr (Archive::reading) slow_min = slow_max = slow;
            a.added(slow_min, slow_max, unspread, unspread_slow, departed, preempted);
        }
    };
    void take_found(double requests);
    [[nodiscard]] double count_overdue(double pending, TimePoint now, Seconds target);
    // The requests of the closed intervals that met both targets.
    [[nodiscard]] Bounded count_in_time(const Interval& sum) const;

    Interval open_;
    std::vector<Interval> closed_;                       // oldest first
    std::vector<std::pair<TimePoint, double>> arrived_;  // first tokens and pending requests until then
    double first_tokens_ = 0.0;
    double overdue_ = 0.0;  // and counted as missed
    std::optional<TimePoint> latency_until_;
    std::optional<TimePoint> unserved_until_;
    PerRole<std::optional<double>> waiting_;
    PerRole<double> growth_;   // of `waiting_` in the open interval
    double unserved_s_ = 0.0;  // that the events of the open interval cover
    // Rates hold until the next event, which can be several intervals away.
    PerRole<double> growth_per_s_;
    std::optional<double> rejected_rps_;
    std::optional<TimePoint> unserved_at_;
    std::optional<bool> can_wake_;
    TimePoint can_wake_since_{};               // has had its value
    std::optional<TimePoint> frontend_until_;  // its TTFT replaces that of the engines
    std::optional<TimePoint> engines_until_;   // of their rejections
    double engine_rejected_ = 0.0;             // in the open interval,
    double engine_s_ = 0.0;                    // and the time that those events cover
    std::optional<double> engine_rejected_rps_;
    std::optional<TimePoint> readable_until_;
    double largest_step_ = 0.0;  // of `growth_` between two events
    double steady_growth_ = 0.0;
    double in_one_bucket_ = 0.0;  // successive requests whose ITL was in the bucket around the target
    double waited_s_ = 0.0;  // in front of the engines, summed over the requests that have no first token yet
};

}  // namespace dynaplan::plan::pipeline
