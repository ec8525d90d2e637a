// Batch work in the spare capacity. Dispatchers get leases, and the work within a lease is not load.
//
// Nothing proves what a dispatcher reports. So the leases end before a scale-down, and no replica goes until
// the others could carry the remaining batch work as load.
#pragma once

#include <optional>
#include <string_view>
#include <vector>

#include "plan/pipeline/batch/deadline.hpp"
#include "plan/pipeline/batch/dispatcher.hpp"
#include "plan/pipeline/batch/price.hpp"
#include "plan/pipeline/batch/report_check.hpp"
#include "plan/pipeline/decide/limit.hpp"

namespace dynaplan::plan::pipeline {

class BatchStage {
public:
    // A dispatcher beyond BatchReported::max_dispatchers is not followed, so all its work is load.
    void take(const BatchReported&, TimePoint now);
    [[nodiscard]] std::optional<std::int64_t> lease_of(std::string_view name) const;
    void resume();

    // Takes the granted work out of a measuring interval. Returns whether there was any.
    bool deduct(PerRole<Work>&, const Pricing&, TimePoint now, bool all_engines_report);
    // The share of the work that was granted since the last call.
    [[nodiscard]] double end_window();
    // Takes the misses of a tick. Returns whether batch work may have caused them.
    [[nodiscard]] bool takes_blame(const Misses&, const Measurement&);
    [[nodiscard]] DeadlineNeed deadline_need(Role role) const { return roles_[role].deadlines.need(); }

    [[nodiscard]] Limited await_drain(Limited, const Facts&) const;
    // Sets the limits and the needs of the deadlines, after the decision.
    [[nodiscard]] BatchResult grant(const PerRole<RoleOutcome>&, const Pricing&, const PlannerConfig&);

    template <class Archive>
    void archive(Archive& a) {
        a(dispatchers_, roles_, passes_, served_, check_, closed_s_);
    }

private:
    struct RoleState {
        double load = 0.0;            // of the granted work in the last interval, in engines
        double recent = 0.0;          // the same, but it fades only as fast as a load is measured anew
        double window_granted = 0.0;  // engine-seconds
        double window_all = 0.0;
        Caution caution;
        DeadlinePlan deadlines;
        template <class Archive>
        void archive(Archive& a) {
            a(load, recent, window_granted, window_all, caution, deadlines);
        }
    };
    // Per second, by the granted requests.
    struct Served {
        double requests = 0.0;
        double input_tokens = 0.0;
        double tokens = 0.0;
        template <class Archive>
        void archive(Archive& a) {
            a(requests, input_tokens, tokens);
        }
    };
    using Prices = std::vector<std::optional<RequestPrice>>;  // of the dispatchers

    [[nodiscard]] SpareState state_of(const PerRole<RoleOutcome>&, const Pricing&, const PlannerConfig&);
    [[nodiscard]] double plan_deadlines(const Prices&, const PerRole<RoleOutcome>&, const Pricing&);

    std::vector<Dispatcher> dispatchers_;  // in the order of their first reports
    PerRole<RoleState> roles_;
    RecentPasses passes_;
    Served served_;
    ReportCheck check_;
    double closed_s_ = 0.0;  // since the state was last open
};

}  // namespace dynaplan::plan::pipeline
