// When a trial ends, and what it leaves behind.
#include <functional>
#include <numeric>

#include "plan/pipeline/trials/growth_check.hpp"

namespace dynaplan::plan::pipeline {

namespace {

constexpr double spread_steps = 2.0;         // intervals; a router needs this long to use new replicas
constexpr double least_verdict_steps = 2.5;  // 3 intervals, with their jitter
constexpr double max_request_s = 180.0;      // old engines stay full until their requests end
constexpr Seconds refused_after{600.0};      // a trial that gets no replica holds the others this long
constexpr Seconds longest_trial{7200.0};     // ends one that cannot be measured, or whose fleet never settles
constexpr Seconds give_back_time{120.0};     // the default scale-down rate undoes the largest trial by then
constexpr double lasting_share = 0.5;        // of its level before; a symptom that stays was not cured

// A router that overloads one engine leaves the others without a backlog.
bool mostly_backlogged(const RoleTick& tick) {
    return !tick.fleet.hot && 2.0 * static_cast<double>(tick.fleet.backlogged) > tick.ready_engines();
}

}  // namespace

TrialSample GrowthCheck::sample_before(Role role) const {
    const Trial& trial = *trial_;
    const Observation& seen = trial.before;
    return {.replicas = static_cast<double>(trial.ready[role].count()),
            .requests = seen.requests(),
            .work = seen.tokens_per_s[role],
            .utilization = seen.utilization[role],
            .level = seen.level[trial.symptom],
            .peak = trial.before_peak[trial.symptom],
            .gone = trial.before_peak[trial.symptom] <= tolerated_[trial.symptom],
            .overloaded = trial.overloaded[role]};
}

double GrowthCheck::evidence_s() const {
    const double step_s = window_.mean(0.0).seconds;
    const double seconds = trial_->settled_s - spread_steps * step_s;
    return seconds >= least_verdict_steps * step_s ? seconds : 0.0;
}

// Empty until the replicas are ready and the load has spread.
TrialSample GrowthCheck::sample_after(const GrowthInput& input, Roles roles) const {
    const double seconds = evidence_s();
    if (seconds <= 0.0) return {};
    const Role role = input.tick->role;
    const Symptom symptom = trial_->symptom;
    const Observation seen = window_.mean(seconds);
    // Late requests hide no work, so they may also have ended early in the sample.
    const double rest =
        symptom == Symptom::late_requests ? lasting_share * trial_->before.level[symptom] : 0.0;
    const bool gone = seen.level[symptom] <= std::max(tolerated_[symptom], rest) &&
                      window_.mean(swing_window_s).level[symptom] <= tolerated_[symptom];
    // The work of a symptom that is just ending would pass for the effect of the replicas.
    if (!gone && symptom != Symptom::late_requests && window_.mean(0.0).level[symptom] <= tolerated_[symptom])
        return {};
    return {.replicas = static_cast<double>(input.tick->ready.count()),
            .requests = seen.requests(),
            .work = seen.tokens_per_s[role],
            .utilization = std::max(seen.utilization[role],
                                    gone ? 0.0 : window_.utilization_with(symptom, role, seconds)),
            .level = seen.level[symptom],
            .peak = std::max(window_.peak(seconds)[symptom], window_.mean(0.0).level[symptom]),
            .gone = gone,
            .complete = seconds >= outcome_window_s + std::min(roles.back().demand->request_s, max_request_s),
            .overloaded = input.overloaded() || mostly_backlogged(*input.tick) || explained_s_ > 0.0};
}

TrialHistory GrowthCheck::history_of(Symptom symptom, const GrowthInput& input) const {
    const Role role = input.tick->role;
    // No engine gets past a limit per replica.
    constexpr double far_factor = 1.35;  // utilization varies less within swing_window_s
    const Observation seen = window_.mean(swing_window_s);
    return {symptom, calm_work_[role], limit_explains(symptom, role) && limit_[role].has_passed_a_test(),
            input.refused,
            seen.seconds >= least_evidence_s && seen.level[symptom] <= tolerated_[symptom] &&
                std::min(1.0, seen.utilization[role]) > far_factor * trial_->held_at[role]};
}

// No verdict can come any more.
bool GrowthCheck::is_over(Roles roles) const {
    const Trial& trial = *trial_;
    const auto any_suspect = [&](const auto& test) {
        return std::ranges::any_of(
            roles, [&](const GrowthInput& r) { return trial.suspect[r.tick->role] && test(r); });
    };
    const RoleTick& tick = *roles.front().tick;
    const Seconds age = tick.now - trial.since;
    if (has_grown(roles)) return age > longest_trial || sample_after(roles.front(), roles).complete;
    if (age >= (any_suspect([](const GrowthInput& r) { return r.starting(); }) ? Seconds{longest_startup_s}
                                                                               : refused_after))
        return true;
    const bool late = trial.symptom == Symptom::late_requests;
    const bool overloaded = any_suspect(std::mem_fn(&GrowthInput::overloaded));
    if (overloaded) return late;  // the need takes over
    if (any_suspect([&](const GrowthInput& r) {
            return r.tick->fleet.breach || trial.still_batch[r.tick->role] > 0.0;
        }) ||
        window_.mean(0.0).level[trial.symptom] > tolerated_[trial.symptom])
        return false;
    // A short breach leaves nothing to cure. Any other symptom may return, so its replicas get time to start.
    return (late && trial.seconds < late_patience_s) ||
           (recent().level[trial.symptom] <= tolerated_[trial.symptom] &&
            trial.seconds >= std::max(outcome_window_s, tick.startup.count()));
}

// The replicas of one role may have helped, but those of all must have failed.
void GrowthCheck::judge(Roles roles) {
    PerRole<std::optional<Verdict>> own;
    for (const GrowthInput& r : roles) {
        const Role role = r.tick->role;
        const TrialHistory history = history_of(trial_->symptom, r);
        if (trial_->suspect[role] && (r.tick->ready > trial_->ready[role] || history.came_and_went))
            own[role] = verdict_of(sample_before(role), sample_after(r, roles), history);
    }
    const auto any = [&](Verdict verdict) { return own.prefill == verdict || own.decode == verdict; };
    Verdict verdict = Verdict::unknown;
    if (any(Verdict::did_not_help) && !any(Verdict::unknown)) verdict = Verdict::did_not_help;
    if (any(Verdict::helped)) verdict = Verdict::helped;
    if (verdict != Verdict::unknown || is_over(roles)) close(verdict, roles);
}

void GrowthCheck::close(Verdict verdict, Roles roles) {
    const Symptom symptom = trial_->symptom;
    if (verdict == Verdict::helped) {
        baselines_.set(symptom, 0.0);
        baselines_.wait(symptom) = {baselines_.wait(symptom).length, roles.front().tick->now, 0.0};
    } else if (symptom != Symptom::late_requests || explained_s_ <= 0.0) {
        baselines_.wait(symptom).extend(roles.front().tick->now, trial_->highest);
    }
    if (verdict == Verdict::did_not_help) {
        set_baselines(roles);
    } else if (evidence_s() > 0.0) {
        learn_limits(verdict, roles);
    }
    if (evidence_s() > 0.0) window_.keep_last(evidence_s());
    late_s_ = 0.0;
    trial_.reset();
}

// Replicas that may have ended the symptom go back slowly. If it returns then, that confirms the limit.
void GrowthCheck::learn_limits(Verdict verdict, Roles roles) {
    // A role that was empty or full explains any symptom.
    const bool explained = std::ranges::any_of(roles, [&](const GrowthInput& r) {
        const Role role = r.tick->role;
        return trial_->ready[role] == Replicas{0} || trial_->before.utilization[role] >= full_share;
    });
    const bool by_batch = trial_->still_batch.prefill + trial_->still_batch.decode > 0.0;
    for (const GrowthInput& r : roles) {
        const Role role = r.tick->role;
        if (by_batch && trial_->still_batch[role] <= 0.0) continue;
        const TrialSample before = sample_before(role);
        const TrialSample after = sample_after(r, roles);
        if (explained || !trial_->suspect[role] || after.replicas <= before.replicas || before.gone ||
            passed_its_limit(before, after))
            continue;
        cured_ = after.gone;
        if (!after.gone && verdict != Verdict::helped) continue;
        // Requests get late gradually, so that limit lies between the two samples.
        const bool late = trial_->symptom == Symptom::late_requests;
        const double utilization = late ? std::midpoint(before.utilization, after.utilization)
                                        : std::max(before.utilization, after.utilization);
        // A guess does not build on the replicas of an earlier one.
        if (verdict == Verdict::helped || limit_[role].share_at(0.0) >= 1.0 ||
            (late && limit_[role].found_at() > 0.0))
            limit_[role].learn(utilization, r.demand->served, verdict == Verdict::helped);
    }
    ended_ = {trial_->symptom, roles.front().tick->now};
}

void GrowthCheck::set_baselines(Roles roles) {
    const Trial& trial = *trial_;
    const TimePoint now = roles.front().tick->now;
    const Observation after = window_.mean(evidence_s());
    const Levels peak = window_.peak(after.seconds);
    // The other role may be the cause.
    const PerRole<bool> possible = suspects(trial.symptom, roles, false);
    bool untried = false;
    for (const GrowthInput& r : roles) {
        const Role role = r.tick->role;
        // A limit that was learned for this symptom is not its cause either.
        if (trial.suspect[role] && limit_explains(trial.symptom, role)) limit_[role].refute();
        const auto before = static_cast<double>(trial.ready[role].count());
        untried =
            untried || (possible[role] && !trial.suspect[role] &&
                        static_cast<double>(r.tick->ready.count()) <= (1.0 + least_growth_share) * before);
    }
    if (untried && baselines_[trial.symptom] <= 0.0) baselines_.wait(trial.symptom) = {};
    const Wait wait = baselines_.wait(trial.symptom);
    for (const Symptom s : all_symptoms) {
        const bool lasts = after.level[s] > std::max(tolerated_[s], lasting_share * trial.before.level[s]);
        const bool ended_too = at_the_gateway(s) && after.level[trial.symptom] <= tolerated_[trial.symptom] &&
                               trial.before_peak[s] > tolerated_[s];
        if (s != trial.symptom && !lasts && !ended_too) continue;
        baselines_.set(s, std::max({after.level[s], trial.before_peak[s], peak[s], level_now(s)}));
        if (s != trial.symptom) baselines_.wait(s) = {wait.length, wait.until, baselines_[s]};
    }
    given_back_at_ = now + give_back_time;
}

}  // namespace dynaplan::plan::pipeline
