// When a trial begins, and which role it suspects.
#include "plan/pipeline/trials/growth_check.hpp"

#include "plan/pipeline/measure/scales.hpp"

namespace dynaplan::plan::pipeline {

namespace {

constexpr double busy_enough_share = 0.5;   // of their time; idler engines hold nothing back
constexpr double no_pause_share = 0.9;      // of their time; the rest is jitter
constexpr double nearly_full_share = 0.85;  // of the capacity of a role that has a queue in front
constexpr double starved_share = 0.25;      // of the capacity
constexpr double patience_share = 0.25;     // of a wait; a symptom that lasts this long is no short episode

bool counts_requests(Symptom s) { return s == Symptom::rejections || s == Symptom::late_requests; }

bool settled(const GrowthInput& r) { return !r.starting() && !r.tick->restraint.load_growth_blocked; }

bool in_unexplained_breach(const GrowthInput& r) { return r.breach && settled(r) && !r.overloaded(); }

Levels tolerated_levels(GrowthCheck::Roles roles, const Observation& recent, const PlannerConfig& config) {
    constexpr double disagreeing_share = 0.01;  // the reading has its own tolerance
    constexpr double in_transit = 2.0;          // requests that a gauge shows on their way
    Levels t;
    t[Symptom::rejections] = allowed_misses(config.ttft_percentile, config);
    t[Symptom::late_requests] =
        std::max(t[Symptom::rejections], allowed_misses(config.itl_percentile, config));
    // Little's law gives the wait. It must not depend on the replicas, or adding some would hide the queue.
    const double in_time = Seconds{config.ttft}.count() * ratio(recent.served, recent.seconds);
    t[Symptom::queue] = roles.front().tick->ready > Replicas{0} ? std::max(in_transit, in_time) : 0.0;
    t[Symptom::saturation] = 0.5;  // it is 0 or 1
    t[Symptom::traffic_count] = disagreeing_share;
    return t;
}

}  // namespace

double GrowthCheck::level_now(Symptom s) const {
    return window_.mean(counts_requests(s) ? outcome_window_s : 0.0).level[s];
}

bool GrowthCheck::clearly_above(Symptom s, double known) const {
    const double level = level_now(s);
    if (level <= tolerated_[s]) return false;
    const double requests =
        counts_requests(s) ? std::max(1.0, window_.mean(outcome_window_s).requests()) : 1.0;
    const double noise =
        counts_requests(s) || s == Symptom::queue ? symptom_deviations * std::sqrt(known / requests) : 0.0;
    const double one_request = counts_requests(s) ? 1.0 / requests : 0.0;
    return level > tolerated_[s] + same_load_factor * known + noise + one_request;
}

bool GrowthCheck::present(Symptom s) const { return clearly_above(s, baselines_[s]); }

Misses GrowthCheck::above_baseline(const Misses& misses) const {
    const double known = baselines_[Symptom::rejections] + baselines_[Symptom::late_requests];
    const double share = std::max(0.0, 1.0 - ratio(known, misses.ttft + misses.itl));
    return {share * misses.ttft, share * misses.itl};
}

bool GrowthCheck::uncovers_demand(TimePoint now, Seconds startup) const {
    if (trial_) return trial_->symptom != Symptom::late_requests;
    return ended_ && ended_->symptom != Symptom::late_requests &&
           now - ended_->at < startup + Seconds{level_window_s};
}

void GrowthCheck::observe(Roles roles, const Observation& interval, const PlannerConfig& config) {
    const RoleTick& tick = *roles.front().tick;
    window_.add(interval);
    observed_s_ += interval.seconds;
    const Observation minute = recent();
    tolerated_ = tolerated_levels(roles, minute, config);
    Levels levels;
    bool calm = true;
    for (const Symptom s : all_symptoms) {
        levels[s] = level_now(s);
        lasted_s_[s] =
            std::max(levels[s], minute.level[s]) > tolerated_[s] ? lasted_s_[s] + interval.seconds : 0.0;
        calm = calm && std::max(levels[s], minute.level[s]) <=
                           std::max(tolerated_[s], same_load_factor * baselines_[s]);
    }
    baselines_.follow(levels, tolerated_, tick.now);
    // The backlog of an overload takes about one more start-up time to go.
    explained_s_ = std::ranges::any_of(roles, &GrowthInput::overloaded)
                       ? tick.startup.count() + outcome_window_s
                       : std::max(0.0, explained_s_ - interval.seconds);
    const bool starting = std::ranges::any_of(
        roles, [](const GrowthInput& r) { return r.level[Symptom::late_requests] > 0.0 && !settled(r); });
    if (!seen(Symptom::late_requests)) explained_s_ = 0.0;
    // Requests that a queue has just let in are late because of that symptom.
    const bool explained = starting || explained_s_ > 0.0 || released() > tolerated_[Symptom::queue];
    late_s_ = seen(Symptom::late_requests) && !explained ? late_s_ + interval.seconds : 0.0;
    if (trial_ || minute.seconds < outcome_window_s / 2.0) return;
    if (calm) calm_work_ = minute.tokens_per_s;
    test_limits(roles, calm, interval.seconds);
}

void GrowthCheck::run(Roles roles, const std::optional<Observation>& interval, const PlannerConfig& config) {
    if (interval) observe(roles, *interval, config);
    if (!config.enable_load_scaling || !roles.front().tick->rules.has(Rule::trials) ||
        roles.front().demand->traffic.idle) {
        if (trial_) close(Verdict::unknown, roles);
        return;
    }
    if (trial_ && interval) follow_trial(roles, interval->seconds);
    if (trial_) judge(roles);
    if (trial_) return;
    if (const std::optional<Symptom> symptom = next_symptom(roles)) begin(*symptom, roles);
}

bool GrowthCheck::has_grown(Roles roles) const {
    return std::ranges::any_of(roles, [&](const GrowthInput& r) {
        return trial_->suspect[r.tick->role] && r.tick->ready > trial_->ready[r.tick->role];
    });
}

void GrowthCheck::follow_trial(Roles roles, double seconds) {
    Trial& trial = *trial_;
    trial.seconds += seconds;
    trial.highest = std::max(trial.highest, window_.mean(swing_window_s).level[trial.symptom]);
    const bool arrived = std::ranges::all_of(roles, [&](const GrowthInput& r) {
        return r.tick->ready >= std::min(trial.target[r.tick->role], r.tick->counted_replicas);
    });
    trial.settled_s = has_grown(roles) && arrived ? trial.settled_s + seconds : 0.0;
    const double shown_s = has_grown(roles) ? evidence_s() : trial.seconds;
    if (at_the_gateway(trial.symptom) && shown_s >= least_evidence_s &&
        window_.mean(0.0).level[trial.symptom] > tolerated_[trial.symptom]) {
        for (const Role role : all_roles)
            trial.held_at[role] = std::min(trial.held_at[role],
                                           window_.utilization_with(trial.symptom, role, least_evidence_s));
    }
    if (has_grown(roles)) return;
    // The first interval may have shown only the beginning. A suspect stays one, because it has its order.
    if (trial.seconds <= least_evidence_s) {
        const PerRole<bool> now = suspects(trial.symptom, roles, baselines_[trial.symptom] <= 0.0);
        for (const Role role : all_roles) trial.suspect[role] = trial.suspect[role] || now[role];
    }
    order(roles);
}

// The earlier trials say nothing about it: it is clearly worse, or the engines are full.
bool GrowthCheck::is_news(Symptom s, Roles roles) const {
    return clearly_above(s, std::max(baselines_[s], baselines_.wait(s).level)) ||
           (present(s) && std::ranges::any_of(roles, &GrowthInput::overloaded));
}

std::optional<Symptom> GrowthCheck::next_symptom(Roles roles) const {
    const RoleTick& tick = *roles.front().tick;
    // A trial must not build on the replicas of one that has just failed.
    if (tick.now < given_back_at_) return std::nullopt;
    if (std::ranges::any_of(roles, &GrowthInput::has_other_cause)) return std::nullopt;
    const Observation last = window_.mean(0.0);
    const bool could_hold_back = std::ranges::any_of(roles, [](const GrowthInput& r) {
        return r.demand->busy_share >= busy_enough_share || r.tick->ready == Replicas{0};
    });
    const auto is_due = [&](Symptom s) {
        const Wait& wait = baselines_.wait(s);
        if (tick.now >= wait.until) return present(s) || (baselines_[s] > 0.0 && seen(s));
        const Seconds patience =
            std::max(patience_share * wait.length, tick.startup + Seconds{outcome_window_s});
        return is_news(s, roles) || (present(s) && Seconds{lasted_s_[s]} > patience) ||
               (present(s) && tick.ready == Replicas{0});
    };
    for (const Symptom s : all_symptoms) {
        if (last.level[s] <= tolerated_[s] || !is_due(s) || came_by_itself(s, roles)) continue;
        if (s == Symptom::late_requests ? late_s_ < late_patience_s : !could_hold_back) continue;
        // A queue that will be gone before a replica can start needs none.
        const double ahead = window_.mean(swing_window_s).queue_growth * tick.startup.count();
        if (s != Symptom::queue || last.level[s] + ahead > tolerated_[s]) return s;
    }
    if (baselines_[Symptom::late_requests] <= 0.0 && explained_s_ <= 0.0 &&
        lasted_s_[Symptom::queue] <= 0.0 && std::ranges::any_of(roles, in_unexplained_breach))
        return Symptom::late_requests;
    return std::nullopt;
}

// A limit in front of an engine leaves it no pause, so the busiest roles could be the cause. A full one is
// the likely cause. The engines' own symptoms name their role, and requests can be late at any role.
PerRole<bool> GrowthCheck::suspects(Symptom symptom, Roles roles, bool first_try) const {
    PerRole<bool> chosen;
    // A role that is mostly idle beside a nearly full one only waits for that one's requests.
    const auto nearly_full = [](const GrowthInput& r) {
        return r.demand->served >= nearly_full_share * r.usable_engines();
    };
    const auto starved = [&](const GrowthInput& r) {
        return symptom != Symptom::late_requests && r.demand->served < starved_share * r.usable_engines() &&
               std::ranges::any_of(roles, nearly_full);
    };
    const auto choose = [&](const auto& test) {
        for (const GrowthInput& r : roles) chosen[r.tick->role] = test(r) && !starved(r);
        return chosen.prefill || chosen.decode;
    };
    const auto busy = [](double share) {
        return [share](const GrowthInput& r) {
            return r.demand->busy_share >= share || r.tick->ready == Replicas{0};
        };
    };
    const auto named = [&](const GrowthInput& r) {
        return symptom == Symptom::late_requests ? r.shows_late || r.breach : r.level[symptom] > 0.0;
    };

    const bool of_engines = symptom == Symptom::late_requests || symptom == Symptom::saturation;
    if (of_engines && choose(named)) return chosen;
    const auto full = [&](const GrowthInput& r) {
        return r.overloaded() || r.tick->ready == Replicas{0} || at_its_limit(r);
    };
    if (first_try && choose(full)) return chosen;
    if (symptom == Symptom::late_requests) {
        choose([](const GrowthInput&) { return true; });
        return chosen;
    }
    const auto named_and_loaded = [&](const GrowthInput& r) {
        // Only a prefill engine idles when it has room.
        if (r.tick->role == Role::prefill) return named(r) && r.demand->busy_share >= busy_enough_share;
        return named(r) && nearly_full(r);
    };
    if (first_try && choose(named_and_loaded)) return chosen;
    if (!choose(busy(no_pause_share))) choose(busy(busy_enough_share));
    return chosen;
}

void GrowthCheck::begin(Symptom symptom, Roles roles) {
    Trial& trial = trial_.emplace();
    trial.symptom = symptom;
    trial.since = roles.front().tick->now;
    trial.suspect = suspects(symptom, roles, baselines_[symptom] <= 0.0);
    const bool late = symptom == Symptom::late_requests;
    trial.seconds = late ? late_s_ : 0.0;
    for (const GrowthInput& r : roles) trial.ready[r.tick->role] = r.tick->ready;
    order(roles);
}

Growth GrowthCheck::of(const GrowthInput& r) const {
    const RoleTick& tick = *r.tick;
    Growth g;
    g.usable_share = usable_share(tick, r.demand->load);
    // Late requests may be about to start a trial.
    if (present(Symptom::late_requests) && late_s_ > 0.0 && r.level[Symptom::late_requests] > 0.0)
        g.at_least = tick.ready;
    if (trial_ && trial_->target[tick.role] > Replicas{0}) {
        g.symptom = trial_->symptom;
        g.level = trial_->before.level[trial_->symptom];
        // A sudden breach of every engine is not in the measurements yet.
        if (trial_->symptom == Symptom::late_requests && g.level <= 0.0 && tick.fleet.breach) g.level = 1.0;
        g.at_least = trial_->target[tick.role];
    }
    for (const Symptom s : all_symptoms) {
        if (baselines_[s] <= 0.0 || !seen(s) || present(s)) continue;
        const Wait& wait = baselines_.wait(s);
        g.baselines.push_back({s, baselines_[s], std::max(tick.now, wait.until)});
        if (!trial_ && tick.now < wait.until)
            g.hold = Hold{tick.role, Reason::growth_ineffective, wait.until - wait.length, wait.until};
    }
    g.breach_is_baseline =
        baselines_[Symptom::late_requests] > 0.0 && !present(Symptom::late_requests) && !r.overloaded();
    return g;
}

void GrowthCheck::resume() {
    window_ = {};
    late_s_ = 0.0;
    if (trial_) trial_->settled_s = 0.0;
}

void GrowthCheck::scale(Role role, double factor, bool by_batch_limit) {
    if (factor == 1.0) return;
    window_.scale_utilization(role, factor);
    limit_[role].scale(factor, by_batch_limit);
    if (!trial_) return;
    trial_->before.utilization[role] *= factor;
    if (trial_->held_at[role] < 1.0) trial_->held_at[role] *= factor;
}

}  // namespace dynaplan::plan::pipeline
