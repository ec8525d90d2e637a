// How a trial ends.
#include <functional>

#include "plan/pipeline/decide/growth_check.hpp"

namespace dynaplan::plan::pipeline {

namespace {

constexpr double spread_steps = 2.0;         // intervals; a router needs this long to use new replicas
constexpr double least_verdict_steps = 2.5;  // 3 intervals, with their jitter
constexpr double least_evidence_s = 15.0;    // show what kind of symptom it is
constexpr double max_request_s = 180.0;      // old engines stay full until their requests end
constexpr double expected_share = 0.5;       // of what the new replicas should have done counts as help
constexpr double verdict_deviations = 3.0;  // from the noise of two windows, which are compared at every tick
constexpr double token_noise_factor = 1.5;  // tokens vary more than requests, because lengths differ
constexpr double same_load_factor = 1.05;   // a smaller difference of utilization is noise
constexpr double same_load_share = 0.8;     // of the work before; less is a fall of the load
constexpr double other_load_factor = 1.5;   // of the work before; a daily wave rises less during a trial
constexpr double as_full_share = 0.15;      // utilization varies this much at one limit
constexpr Seconds cure_memory{1800.0};      // later, the limit itself may have changed
constexpr Seconds refused_after{600.0};     // a trial that gets no replica holds the others this long,
constexpr Seconds longest_start{3600.0};    // or this long while its replicas are starting
constexpr double overloaded_late_share = 0.25;  // of the requests; a full role that copes has far fewer

// The relative noise of a difference between two counts of random arrivals.
double noise_between(double before, double after) {
    return verdict_deviations * std::sqrt(1.0 / std::max(1.0, before) + 1.0 / std::max(1.0, after));
}

// A router that overloads one engine leaves the others without a backlog.
bool mostly_backlogged(const GrowthInput& r) {
    return !r.tick->fleet.hot &&
           2.0 * static_cast<double>(r.tick->fleet.backlogged) > r.tick->ready_engines();
}

bool overloaded(Role role, const Observation& seen) {
    return seen.utilization[role] >= full_share &&
           seen.level[Symptom::late_requests] >= overloaded_late_share;
}

}  // namespace

// Returns true if the trial fails before a new replica is ready.
bool GrowthCheck::before_growth(Roles roles) {
    const Trial& trial = *trial_;
    const Symptom symptom = trial.symptom;
    const auto any_suspect = [&](const auto& test) {
        return std::ranges::any_of(
            roles, [&](const GrowthInput& r) { return trial.suspect[r.tick->role] && test(r); });
    };
    const bool at_limit = any_suspect([](const GrowthInput& r) { return r.tick->fleet.breach || r.full(); });
    if (symptom == Symptom::late_requests &&
        any_suspect([](const GrowthInput& r) { return r.need_explains(); })) {
        trial_.reset();
        return false;
    }
    // A symptom that pauses may return, so its replicas get the time to start.
    const Observation recent = window_.mean(outcome_window_s);
    if (trial.seconds >= std::max(outcome_window_s, roles.front().tick->startup.count()) && !at_limit &&
        std::max(recent.level[symptom], window_.mean(0.0).level[symptom]) <= tolerated_[symptom]) {
        end(roles, recent);
        return false;
    }
    // The first interval may have shown only the beginning. A suspect stays one, because it has its order.
    if (trial.seconds <= least_evidence_s) {
        const PerRole<bool> now = suspects(symptom, roles, baselines_[symptom] <= 0.0);
        for (const Role role : all_roles) trial_->suspect[role] = trial.suspect[role] || now[role];
    }
    order(roles);
    const bool expired = roles.front().tick->now - trial.since >=
                         (any_suspect(std::mem_fn(&GrowthInput::starting)) ? longest_start : refused_after);
    const bool untestable =
        expired && !any_suspect([](const GrowthInput& r) {
            return !r.refused || r.capacity->engines_for(r.demand->forecast) >= r.tick->ready_engines();
        });
    if (untestable || (seen(symptom) && returned_at_cured_load(roles))) return fail(roles, trial.before);
    // If the symptom lasts, the next trial has the suspects and the size that fit it now.
    if (expired) trial_.reset();
    return false;
}

// A symptom that comes and goes by itself can end just when replicas are ready. It gives itself away by
// returning at a utilization at which it was absent.
bool GrowthCheck::returned_at_cured_load(Roles roles) const {
    const Trial& trial = *trial_;
    if (!ended_ || ended_->symptom != trial.symptom || trial.since - ended_->at > cure_memory ||
        trial.seconds < least_evidence_s || trial.symptom == Symptom::saturation ||
        trial.symptom == Symptom::traffic_count)
        return false;
    return std::ranges::all_of(roles, [&](const GrowthInput& r) {
        const Role role = r.tick->role;
        return !trial.suspect[role] ||
               (r.tick->ready > Replicas{0} && trial.before.utilization[role] < r.capacity->usable_share &&
                trial.before.utilization[role] <= same_load_factor * ended_->utilization[role]);
    });
}

// `growth` is the share by which the ready replicas have grown. Returns true if they did not help.
bool GrowthCheck::judge(Roles roles, double growth) {
    const Trial& trial = *trial_;
    const double step_s = window_.mean(0.0).seconds;
    const double evidence_s = trial.settled_s - spread_steps * step_s;
    if (evidence_s < least_verdict_steps * step_s) return false;
    // A sudden breach can get its replica before anything is measured. The next trial has a comparison.
    if (trial.before.seconds <= 0.0) {
        trial_.reset();
        return false;
    }
    const Observation after = window_.mean(evidence_s);
    const bool more = serves_more(roles, after, growth);
    const bool complete =
        evidence_s >= outcome_window_s + std::min(roles.back().demand->request_s, max_request_s);
    if (!more && !complete) return false;
    window_.keep_last(evidence_s);
    late_s_ = std::min(late_s_, 0.0);
    // There is nothing to judge if the symptom had gone before the replicas came, or if the load went with
    // it. Nor is there for a queue that stood still, and whose requests never reached the engines.
    const Observation& before = trial.before;
    const Role last = roles.back().tick->role;
    const double served = ratio(after.tokens_per_s[last], before.tokens_per_s[last], HUGE_VAL);
    const bool unreal = trial.symptom == Symptom::queue && before.steady_growth <= 0.0 &&
                        before.rejected <= 0.0 && served <= 1.0 + noise_between(before.served, after.served);
    const bool absent = before.level[trial.symptom] <= tolerated_[trial.symptom];
    if (!more && !absent && returned_at_cured_load(roles)) return fail(roles, after);
    const bool gone = !seen(trial.symptom) &&
                      window_.mean(swing_window_s).level[trial.symptom] <= tolerated_[trial.symptom];
    if (gone && (served < same_load_share || absent || unreal)) {
        Observation without = served < same_load_share ? after : before;
        without.level = after.level;
        end(roles, without);
        return false;
    }
    bool helped = more;
    for (const Symptom s : all_symptoms) {
        if (!more && !fell(s, after, growth)) continue;
        helped = helped || s == trial.symptom;
        if (!more || s == trial.symptom) baselines_.set(s, 0.0);
    }
    // The load has jumped, and the engines took much of it. The next trial compares like loads.
    if (!helped && served > std::max(other_load_factor, 1.0 + noise_between(before.served, after.served))) {
        end(roles, after);
        return false;
    }
    if (!helped) return fail(roles, after);
    // Saturated engines have shown their limit themselves, and a role without replicas explains any symptom.
    // A time without the symptom, such as that before a sudden breach, shows no limit.
    const bool explained =
        trial.symptom == Symptom::saturation || std::ranges::any_of(roles, [&](const GrowthInput& r) {
            return trial.ready[r.tick->role] == Replicas{0};
        });
    for (const GrowthInput& r : roles) {
        const Role role = r.tick->role;
        // If this role was as full without the symptom, the replicas of the other one have helped.
        const bool cleared = !more && returned_at_cured_load({&r, 1});
        if (!explained && !absent && !cleared && trial.suspect[role] && r.tick->ready > trial.ready[role])
            limit_[role].learn(std::max(trial.before.utilization[role], after.utilization[role]),
                               r.demand->served, !follows_a_trial());
    }
    end(roles, after);
    return false;
}

// A shorter queue per engine, or faster passes, is no proof. Levels are shares of all requests, or totals.
bool GrowthCheck::fell(Symptom s, const Observation& after, double growth) const {
    const double before = trial_->before.level[s];
    // A symptom that swings must fall at its peaks too.
    const double drop =
        std::min(before - after.level[s], trial_->before_peak[s] - window_.peak(after.seconds)[s]);
    if (s == Symptom::queue || s == Symptom::saturation) return drop > expected_share * before;
    if (after.level[s] < std::min(before, tolerated_[s]) * expected_share) return true;
    const double expected = std::min(before, growth * std::max(1.0 - before, before));
    return drop > std::max(expected_share * expected,
                           std::sqrt(before) * noise_between(trial_->before.requests(), after.requests()));
}

// While a limit per replica holds requests back, the new replicas are as full as the old ones were. A load
// that rises by itself is no proof.
bool GrowthCheck::serves_more(Roles roles, const Observation& after, double growth) const {
    const Observation& before = trial_->before;
    // Rejections that go on, and are too few to have given the extra work, leave only that explanation.
    const double rejected = std::max(before.level[Symptom::rejections], after.level[Symptom::rejections]);
    if (trial_->symptom == Symptom::rejections &&
        after.level[Symptom::rejections] > tolerated_[Symptom::rejections] && !seen(Symptom::queue) &&
        rejected < expected_share * growth * (1.0 - rejected))
        return false;
    const double noise = token_noise_factor * noise_between(before.served, after.served);
    return std::ranges::any_of(roles, [&](const GrowthInput& r) {
        const Role role = r.tick->role;
        const double fullness =
            ratio(std::min(1.0, after.utilization[role]), std::min(1.0, before.utilization[role]));
        const bool as_full = std::abs(fullness - 1.0) <= as_full_share || trial_->ready[role] == Replicas{0};
        // If the new engines miss their targets too, their work is no chance.
        const double factor = 1.0 + std::max(expected_share * growth, r.tick->fleet.breach ? 0.0 : noise);
        return trial_->suspect[role] && as_full &&
               after.tokens_per_s[role] > factor * before.tokens_per_s[role];
    });
}

void GrowthCheck::end(Roles roles, const Observation& after) {
    const TimePoint now = roles.front().tick->now;
    EndedTrial ended{trial_->symptom, now, after.utilization};
    const bool repeated = ended_ && ended_->symptom == ended.symptom && now - ended_->at <= cure_memory;
    const bool gone = after.level[ended.symptom] <= tolerated_[ended.symptom];
    for (const Role role : all_roles) {
        if (!gone) ended.utilization[role] = 0.0;
        if (repeated) ended.utilization[role] = std::max(ended.utilization[role], ended_->utilization[role]);
    }
    ended_ = ended;
    trial_.reset();
}

// Returns false if the engines are or were overloaded, or still work off a backlog, which explains the
// symptom.
bool GrowthCheck::fail(Roles roles, const Observation& after) {
    const auto explains = [&](const GrowthInput& r) {
        const Role role = r.tick->role;
        return mostly_backlogged(r) ||
               (trial_->suspect[role] && (overloaded(role, trial_->before) || overloaded(role, after)));
    };
    if (late_s_ < 0.0 || std::ranges::any_of(roles, explains)) {
        end(roles, after);
        return false;
    }
    if (returned_at_cured_load(roles)) {
        for (const Role role : all_roles) limit_[role].doubt();
    }
    const Levels peak = window_.peak(after.seconds);
    const bool first_try = baselines_[trial_->symptom] <= 0.0;
    for (const Symptom s : all_symptoms) {
        const double level = std::max({after.level[s], trial_->before_peak[s], peak[s], level_now(s)});
        const bool lasts = after.level[s] > std::max(tolerated_[s], expected_share * trial_->before.level[s]);
        if (s == trial_->symptom || lasts) baselines_.set(s, level);
    }
    // The other role may be the cause, and a refused order proves little.
    const PerRole<bool> possible = suspects(trial_->symptom, roles, false);
    const bool untried = std::ranges::any_of(roles, [&](const GrowthInput& r) {
        const Role role = r.tick->role;
        const auto before = static_cast<double>(trial_->ready[role].count());
        return possible[role] && !trial_->suspect[role] &&
               static_cast<double>(r.tick->ready.count()) <= (1.0 + least_growth_share) * before;
    });
    const TimePoint now = roles.front().tick->now;
    if (untried && first_try) {
        baselines_.retry_soon(now);
    } else {
        baselines_.wait(now, std::ranges::any_of(roles, &GrowthInput::refused));
    }
    trial_.reset();
    ended_.reset();
    late_s_ = 0.0;
    return true;
}

}  // namespace dynaplan::plan::pipeline
