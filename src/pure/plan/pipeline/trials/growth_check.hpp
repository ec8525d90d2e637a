// Finds out whether more replicas cure a symptom: a sign of shortage that the need does not explain.
//
// A trial orders enough to cure it, and is judged when the replicas are ready and the load has spread. If it
// helped, the role learns a limit, which makes the replicas part of the need. If not, they are given back,
// and the symptom's level becomes its baseline. Every trial that proves no limit doubles the wait for the
// next one, and keeps that one small.
#pragma once

#include <span>
#include <utility>

#include "plan/pipeline/demand/demand.hpp"
#include "plan/pipeline/demand/headroom.hpp"
#include "plan/pipeline/measure/evidence.hpp"
#include "plan/pipeline/trials/baselines.hpp"
#include "plan/pipeline/trials/learned_limit.hpp"
#include "plan/pipeline/trials/verdict.hpp"

namespace dynaplan::plan::pipeline {

// What the check knows of one role at a tick.
struct GrowthInput {
    const RoleTick* tick = nullptr;
    const Demand* demand = nullptr;
    const Capacity* capacity = nullptr;
    Levels level;             // of the symptoms that name this role, in the last interval
    bool shows_late = false;  // its own engines account for most of the late requests
    bool refused = false;     // a budget or the maximum stopped the last order
    Replicas minimum{};
    bool breach = false;           // of its engines: sudden and severe, or lasting
    bool has_other_cause = false;  // batch work or unheard engines, so no trial begins

    [[nodiscard]] double usable_engines() const { return capacity->usable_share * tick->ready_engines(); }
    [[nodiscard]] bool overloaded() const { return demand->overloaded; }
    [[nodiscard]] bool starting() const { return tick->ready < tick->counted_replicas; }
};

// What the check asks of one role.
struct Growth {
    std::optional<Symptom> symptom;  // of the open trial
    double level = 0.0;
    Replicas at_least{};
    double usable_share = 1.0;        // of an engine
    bool breach_is_baseline = false;  // the engines miss their targets, and replicas did not help
    std::vector<BaselineResult> baselines;
    std::optional<Hold> hold;
};

struct Trial {
    Symptom symptom{};
    TimePoint since{};
    double seconds = 0.0;     // of observations since then
    PerRole<bool> suspect;    // the role's engines could be the cause
    PerRole<Replicas> ready;  // before the fleet grew
    PerRole<Replicas> target;
    Observation before;
    Levels before_peak;
    double settled_s = 0.0;             // since all ordered replicas were ready
    double highest = 0.0;               // level of the symptom
    PerRole<bool> overloaded;           // before the fleet grew
    PerRole<double> still_batch;        // likewise; 0 if the batches varied
    PerRole<double> held_at{1.0, 1.0};  // the lowest utilization with the symptom
    template <class Archive>
    void archive(Archive& a) {
        a(symptom, since, seconds, suspect, ready, target, before, before_peak, settled_s);
        Dropped<double> gone;
        a.added(gone, highest, overloaded, still_batch, held_at);
    }
};

// The last trial that may have found a limit.
struct EndedTrial {
    Symptom symptom{};
    TimePoint at{};
    template <class Archive>
    void archive(Archive& a) {
        a(symptom, at);
    }
};

class GrowthCheck {
public:
    using Roles = std::span<const GrowthInput>;

    // Call once per tick, with the measuring interval that it ended.
    void run(Roles, const std::optional<Observation>&, const PlannerConfig&);
    [[nodiscard]] Growth of(const GrowthInput&) const;
    // The models have seen enough passes to price the work of a lightly loaded fleet.
    [[nodiscard]] bool warmed_up() const { return observed_s_ >= outcome_window_s; }
    [[nodiscard]] double observed_s() const { return observed_s_; }
    // A restart interrupts the measurements, but not the trial.
    void resume();
    void drop_trial() { trial_.reset(); }
    // The unit of load has changed, possibly because a batch limit came or went.
    void scale(Role, double factor, bool by_batch_limit);

    [[nodiscard]] double usable_share(const RoleTick& tick, double load) const {
        return tick.rules.has(Rule::learned_limit) ? limit_[tick.role].share_at(load) : 1.0;
    }
    // The symptom is above what the targets allow.
    [[nodiscard]] bool seen(Symptom s) const { return level_now(s) > tolerated_[s]; }
    // For how long the symptom has been seen, with pauses of less than a minute.
    [[nodiscard]] double lasted_s(Symptom s) const { return lasted_s_[s]; }
    // The symptom is clearly above its baseline.
    [[nodiscard]] bool present(Symptom) const;
    // Without the share of requests that trials have failed to keep from missing.
    [[nodiscard]] Misses above_baseline(const Misses&) const;
    // The engines' load may rise only because a trial lets more requests reach them.
    [[nodiscard]] bool uncovers_demand(TimePoint now, Seconds startup) const;

    // Long enough to even out random arrivals.
    [[nodiscard]] Observation recent() const { return window_.mean(outcome_window_s); }
    // Requests that have left the queue in front of the engines, and may not show as work yet.
    [[nodiscard]] double released() const { return window_.queue_fall(swing_window_s); }

    template <class Archive>
    void archive(Archive& a) {
        a(window_, tolerated_, baselines_, limit_, trial_, ended_, late_s_);
        a.added(explained_s_, lasted_s_, calm_work_, cured_, given_back_at_, observed_s_);
        if constexpr (Archive::reading) {
            if ((trial_ && trial_->symptom > Symptom::traffic_count) ||
                (ended_ && ended_->symptom > Symptom::traffic_count))
                a.fail();
        }
    }

private:
    static constexpr double least_growth_share = 0.15;  // a smaller trial drowns in the noise
    static constexpr double least_evidence_s = 15.0;    // show what kind of symptom it is
    static constexpr double late_patience_s = 90.0;     // longer than one incident stays in the window

    [[nodiscard]] double level_now(Symptom) const;
    [[nodiscard]] bool clearly_above(Symptom, double level) const;
    void observe(Roles, const Observation&, const PlannerConfig&);

    [[nodiscard]] bool limit_explains(Symptom, Role) const;
    [[nodiscard]] bool came_by_itself(Symptom, Roles) const;
    void test_limits(Roles, bool calm, double seconds);
    [[nodiscard]] bool is_news(Symptom, Roles) const;
    [[nodiscard]] std::optional<Symptom> next_symptom(Roles) const;
    [[nodiscard]] PerRole<bool> suspects(Symptom, Roles, bool first_try) const;
    [[nodiscard]] bool at_its_limit(const GrowthInput&) const;
    void begin(Symptom, Roles);
    void order(Roles);
    [[nodiscard]] double engines_to_cure(const GrowthInput&, Roles) const;
    [[nodiscard]] double unserved_rps() const;
    [[nodiscard]] double excess(Symptom s) const { return present(s) ? level_now(s) - baselines_[s] : 0.0; }
    [[nodiscard]] double queue_drain_rps(const RoleTick&) const;
    [[nodiscard]] double shortfall(Roles) const;
    [[nodiscard]] Replicas largest_order(const GrowthInput&, Roles) const;

    void follow_trial(Roles, double seconds);
    [[nodiscard]] bool has_grown(Roles) const;
    [[nodiscard]] double evidence_s() const;
    [[nodiscard]] TrialSample sample_before(Role) const;
    [[nodiscard]] TrialSample sample_after(const GrowthInput&, Roles) const;
    [[nodiscard]] TrialHistory history_of(Symptom, const GrowthInput&) const;
    [[nodiscard]] bool is_over(Roles) const;
    void judge(Roles);
    void close(Verdict, Roles);
    void learn_limits(Verdict, Roles);
    void set_baselines(Roles);

    SymptomWindow window_;
    Levels tolerated_;
    Baselines baselines_;
    PerRole<LearnedLimit> limit_;
    std::optional<Trial> trial_;
    std::optional<EndedTrial> ended_;
    double late_s_ = 0.0;        // for how long requests have been late without an explanation
    double explained_s_ = 0.0;   // until the backlog of the last overload should be gone
    Levels lasted_s_;            // for how long each symptom has been seen
    PerRole<double> calm_work_;  // served per second, in the last minute without a symptom
    bool cured_ = false;         // the symptom of the last trial has gone
    double observed_s_ = 0.0;
    TimePoint given_back_at_{};  // the replicas of the last trial that did not help
};

}  // namespace dynaplan::plan::pipeline
