// Finds out whether more replicas cure a symptom: a sign of shortage that the need does not explain.
//
// A trial orders enough to cure it, and is judged when the replicas are ready and the load has spread. If it
// helped, the role learns a limit, which makes the replicas part of the need. If not, they are given back,
// and the symptom's level becomes its baseline. Only a clearly higher level, or the end of a wait, starts a
// new trial.
#pragma once

#include <span>

#include "plan/pipeline/decide/baselines.hpp"
#include "plan/pipeline/decide/learned_limit.hpp"
#include "plan/pipeline/demand/demand.hpp"
#include "plan/pipeline/demand/headroom.hpp"

namespace dynaplan::plan::pipeline {

inline constexpr double full_share = 0.97;  // of a role's capacity; the rest is jitter

// What the check knows of one role at a tick.
struct GrowthInput {
    const RoleTick* tick = nullptr;
    const Demand* demand = nullptr;
    const Capacity* capacity = nullptr;
    Levels level;             // of the symptoms that name this role, in the last interval
    bool shows_late = false;  // its own engines account for most of the late requests
    bool refused = false;     // a budget or the maximum stopped the last order

    [[nodiscard]] double usable_engines() const { return capacity->usable_share * tick->ready_engines(); }
    [[nodiscard]] bool starting() const { return tick->ready < tick->counted_replicas; }
    [[nodiscard]] bool full() const { return demand->served >= full_share * usable_engines(); }
    [[nodiscard]] bool need_explains() const { return demand->measured && demand->load >= usable_engines(); }
};

// What the check asks of one role.
struct Growth {
    std::optional<Symptom> symptom;  // of the open trial
    double level = 0.0;
    Replicas at_least{};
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
    double settled_s = 0.0;  // since all ordered replicas were ready
    template <class Archive>
    void archive(Archive& a) {
        a(symptom, since, seconds, suspect, ready, target, before, before_peak, settled_s);
    }
};

// The last trial whose symptom went away.
struct EndedTrial {
    Symptom symptom{};
    TimePoint at{};
    PerRole<double> utilization;  // without the symptom
    template <class Archive>
    void archive(Archive& a) {
        a(symptom, at, utilization);
    }
};

class GrowthCheck {
public:
    using Roles = std::span<const GrowthInput>;

    // Call once per tick, with the measuring interval that it ended. Returns true if a trial has just failed.
    bool run(Roles, const std::optional<Observation>&, const PlannerConfig&);
    [[nodiscard]] Growth of(const GrowthInput&) const;
    // A restart interrupts the measurements, but not the trial.
    void resume();
    void drop_trial() { trial_.reset(); }
    // The unit of load has changed, possibly because a batch limit came or went.
    void scale(Role, double factor, bool by_batch_limit);

    [[nodiscard]] double usable_share(Role role, double load) const { return limit_[role].share_at(load); }
    // The symptom is above what the targets allow.
    [[nodiscard]] bool seen(Symptom s) const { return level_now(s) > tolerated_[s]; }
    // The symptom is clearly above its baseline.
    [[nodiscard]] bool present(Symptom) const;
    // Requests miss, and no more of them than a trial has failed to prevent.
    [[nodiscard]] bool misses_are_baseline() const;
    // The engines' load may rise only because a trial lets more requests reach them.
    [[nodiscard]] bool uncovers_demand(TimePoint now, Seconds startup) const;

    // Long enough to even out random arrivals.
    [[nodiscard]] Observation recent() const { return window_.mean(outcome_window_s); }
    // Requests that left the queue in front of the engines in the last interval.
    [[nodiscard]] double released() const {
        const Observation last = window_.mean(0.0);
        return std::max(0.0, -last.queue_growth * last.seconds);
    }

    template <class Archive>
    void archive(Archive& a) {
        a(window_, tolerated_, baselines_, limit_, trial_, ended_, late_s_);
        if constexpr (Archive::reading) {
            if ((trial_ && trial_->symptom > Symptom::traffic_count) ||
                (ended_ && ended_->symptom > Symptom::traffic_count))
                a.fail();
        }
    }

private:
    static constexpr double least_growth_share = 0.15;  // a smaller trial drowns in the noise
    static constexpr double onset_window_s = 20.0;      // of the rates that size a trial
    static constexpr double late_patience_s = 90.0;     // longer than one incident stays in the window

    [[nodiscard]] double level_now(Symptom) const;
    [[nodiscard]] bool follows_a_trial() const {
        return ended_ && trial_->since - ended_->at < Seconds{outcome_window_s};
    }

    [[nodiscard]] std::optional<Symptom> next_symptom(Roles) const;
    [[nodiscard]] static PerRole<bool> suspects(Symptom, Roles, bool first_try);
    void begin(Symptom, Roles);
    void order(Roles);
    [[nodiscard]] double engines_to_cure(const GrowthInput&, Roles) const;
    [[nodiscard]] double unserved_rps() const;
    [[nodiscard]] double excess(Symptom s) const { return present(s) ? level_now(s) - baselines_[s] : 0.0; }
    [[nodiscard]] double queue_drain_rps(const RoleTick&) const;
    [[nodiscard]] double shortfall(Roles) const;
    [[nodiscard]] bool before_growth(Roles);
    [[nodiscard]] bool returned_at_cured_load(Roles) const;
    [[nodiscard]] bool judge(Roles, double growth);
    [[nodiscard]] bool fell(Symptom, const Observation& after, double growth) const;
    [[nodiscard]] bool serves_more(Roles, const Observation& after, double growth) const;
    void end(Roles, const Observation& after);
    [[nodiscard]] bool fail(Roles, const Observation& after);

    SymptomWindow window_;
    Levels tolerated_;
    Baselines baselines_;
    PerRole<LearnedLimit> limit_;
    std::optional<Trial> trial_;
    std::optional<EndedTrial> ended_;
    double late_s_ =
        0.0;  // for how long requests have been late without an explanation; below 0 while one lasts
};

}  // namespace dynaplan::plan::pipeline
