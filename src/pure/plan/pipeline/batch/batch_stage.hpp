// Batch work in the unused capacity. Dispatchers get leases, and the work within a lease is not load.
//
// What that work costs is an estimate. If its error could decide about a replica, the leases end, and the
// load is measured without them.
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
#include "plan/pipeline/batch/suspects.hpp"
#include "plan/pipeline/batch/work_split.hpp"
#include "plan/pipeline/limits/limit.hpp"

namespace dynaplan::plan::pipeline {

class BatchStage {
public:
    // A dispatcher beyond BatchReported::max_dispatchers is not followed, so all its work is load.
    void take(const BatchReported&, TimePoint now);
    [[nodiscard]] std::optional<std::int64_t> lease_of(std::string_view name) const;
    void resume();

    // Takes the granted work out of a measuring interval. Returns whether there was any.
    bool deduct(PerRole<Work>&, const Pricing&, TimePoint now, bool all_engines_report);
    [[nodiscard]] BatchDoubt doubt(Role role) const { return roles_[role].doubt; }
    // The unit of load has changed.
    void scale(Role role, double factor);
    // The share of the work that was granted since the last call.
    [[nodiscard]] double end_window();
    // Takes the misses of a tick. Returns whether batch work may have caused them.
    [[nodiscard]] bool takes_blame(const Misses&, const Measurement&);
    // Whether batch work may be the cause of any symptom.
    [[nodiscard]] bool may_explain(const Measurement&) const;
    [[nodiscard]] DeadlineNeed deadline_need(Role role) const { return roles_[role].deadlines.need(); }

    [[nodiscard]] Limited await_drain(Limited, Replicas staying_anyway, const Facts&) const;
    // Sets the limits and the needs of the deadlines, after the decision.
    [[nodiscard]] BatchResult grant(const PerRole<RoleOutcome>&, const Pricing&, const PlannerConfig&);

    template <class Archive>
    void archive(Archive& a) {
        a(dispatchers_, roles_, passes_, served_, check_, closed_s_);
        a.added(suspects_);
    }

private:
    struct RoleState {
        double load = 0.0;            // of the granted work in the last interval, in engines
        double recent = 0.0;          // the same, but it fades only as fast as a load is measured anew
        double window_granted = 0.0;  // engine-seconds
        double window_all = 0.0;
        Caution caution;
        DeadlinePlan deadlines;
        WorkSplit split;
        BatchDoubt doubt;
        double total = 0.0;     // the recent load with batch work
        double ordinary = 0.0;  // the recent load without batch work
        double highest = 0.0;   // of that, since no batch work ran
        template <class Archive>
        void archive(Archive& a) {
            a(load, recent, window_granted, window_all, caution, deadlines);
            a.added(split, doubt, ordinary, highest, total);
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

    // What the granted requests did in a measuring interval, by their stated lengths.
    struct Granted {
        PerRole<double> work;  // engine-seconds
        PerRole<double> ramp;  // the part of that for a change of their number
        double growth = 0.0;
        double decoding_s = 0.0;
        bool any = false;
        bool guessed = false;
    };

    [[nodiscard]] Granted close_dispatchers(const Pricing&, TimePoint now, double elapsed);
    void follow_lengths(Dispatcher&, const RequestPrice&, const Pricing&);
    [[nodiscard]] WorkSplit::Split split_load(Role, const MixedLoad&, bool has_batch_work, bool contradicted);
    [[nodiscard]] SpareState state_of(const PerRole<RoleOutcome>&, const Pricing&, const PlannerConfig&);
    [[nodiscard]] double plan_deadlines(const Prices&, const PerRole<RoleOutcome>&, const Pricing&);

    std::vector<Dispatcher> dispatchers_;  // in the order of their first reports
    PerRole<RoleState> roles_;
    RecentPasses passes_;
    Served served_;
    ReportCheck check_;
    Suspects suspects_;
    double closed_s_ = 0.0;  // since the state was last open
};

}  // namespace dynaplan::plan::pipeline
