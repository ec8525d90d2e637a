// When a trial begins, and which role it suspects.
#include "plan/pipeline/decide/growth_check.hpp"

namespace dynaplan::plan::pipeline {

namespace {

constexpr double above_baseline_factor = 1.25;  // a quota's share varies this much with the load
constexpr double noise_deviations = 3.0;        // a level is tested at every tick
constexpr double busy_enough_share = 0.5;       // of their time; idler engines hold nothing back
constexpr double no_pause_share = 0.9;          // of their time; the rest is jitter
constexpr double nearly_full_share = 0.85;      // of the capacity of a role that has a queue in front
constexpr double starved_share = 0.25;          // of the capacity
constexpr Seconds give_back_time{120.0};  // the default scale-down rate undoes the largest trial by then
constexpr Seconds longest_trial{7200.0};  // ends one that cannot be measured, or whose fleet never settles

bool counts_requests(Symptom s) { return s == Symptom::rejections || s == Symptom::late_requests; }

bool settled(const GrowthInput& r) { return !r.starting() && !r.tick->restraint.load_growth_blocked; }

bool in_unexplained_breach(const GrowthInput& r) {
    return r.tick->breach && settled(r) && !r.need_explains();
}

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

bool GrowthCheck::present(Symptom s) const {
    const double level = level_now(s);
    if (level <= tolerated_[s]) return false;
    const double requests =
        counts_requests(s) ? std::max(1.0, window_.mean(outcome_window_s).requests()) : 1.0;
    const double noise = counts_requests(s) || s == Symptom::queue
                             ? noise_deviations * std::sqrt(baselines_[s] / requests)
                             : 0.0;
    const double one_request = counts_requests(s) ? 1.0 / requests : 0.0;
    return level > tolerated_[s] + above_baseline_factor * baselines_[s] + noise + one_request;
}

bool GrowthCheck::misses_are_baseline() const {
    const auto any = [](const auto& test) {
        return std::ranges::any_of(std::array{Symptom::rejections, Symptom::queue, Symptom::late_requests},
                                   test);
    };
    return any([&](Symptom s) { return baselines_[s] > 0.0; }) && !any([&](Symptom s) { return present(s); });
}

bool GrowthCheck::uncovers_demand(TimePoint now, Seconds startup) const {
    if (trial_) return trial_->symptom != Symptom::late_requests;
    return ended_ && ended_->symptom != Symptom::late_requests &&
           now - ended_->at < startup + Seconds{level_window_s};
}

bool GrowthCheck::run(Roles roles, const std::optional<Observation>& interval, const PlannerConfig& config) {
    const TimePoint now = roles.front().tick->now;
    if (interval) {
        window_.add(*interval);
        tolerated_ = tolerated_levels(roles, window_.mean(outcome_window_s), config);
        Levels levels;
        for (const Symptom s : all_symptoms) levels[s] = level_now(s);
        baselines_.follow(levels, tolerated_, now);
        const bool starting = std::ranges::any_of(
            roles, [](const GrowthInput& r) { return r.level[Symptom::late_requests] > 0.0 && !settled(r); });
        late_s_ = seen(Symptom::late_requests) ? late_s_ + interval->seconds : 0.0;
        if (starting) late_s_ = std::min(late_s_, 0.0);
        // The backlog of an overload takes about one more start-up time to go.
        if (std::ranges::any_of(roles, &GrowthInput::need_explains))
            late_s_ = -roles.front().tick->startup.count() - outcome_window_s;
        for (const GrowthInput& r : roles) {
            if (r.tick->ready > Replicas{0})
                limit_[r.tick->role].observe(interval->utilization[r.tick->role]);
            if (!trial_) limit_[r.tick->role].age(interval->seconds, r.demand->served);
        }
    }
    if (!config.enable_load_scaling || !roles.front().tick->rules.has(Rule::trials) ||
        roles.front().demand->traffic.idle) {
        trial_.reset();
        return false;
    }
    // A short breach leaves nothing to cure. If requests stay late, they start a trial of their own.
    if (trial_ && trial_->symptom == Symptom::late_requests && trial_->seconds < late_patience_s &&
        trial_->settled_s <= 0.0 &&
        window_.mean(0.0).level[Symptom::late_requests] <= tolerated_[Symptom::late_requests] &&
        std::ranges::none_of(roles, [](const GrowthInput& r) { return r.tick->fleet.breach; }))
        trial_.reset();
    if (trial_ && now - trial_->since > longest_trial) trial_.reset();
    bool failed = false;
    if (trial_ && interval) {
        trial_->seconds += interval->seconds;
        double growth = 0.0;
        bool arrived = true;
        for (const GrowthInput& r : roles) {
            const Role role = r.tick->role;
            const auto before = static_cast<double>(trial_->ready[role].count());
            const auto ready = static_cast<double>(r.tick->ready.count());
            if (trial_->suspect[role]) growth = std::max(growth, (ready - before) / std::max(1.0, before));
            arrived = arrived && r.tick->ready >= std::min(trial_->target[role], r.tick->counted_replicas);
        }
        trial_->settled_s = growth > 0.0 && arrived ? trial_->settled_s + interval->seconds : 0.0;
        failed = growth > 0.0 ? judge(roles, growth) : before_growth(roles);
    }
    if (!trial_) {
        if (const std::optional<Symptom> symptom = next_symptom(roles)) begin(*symptom, roles);
    }
    return failed;
}

std::optional<Symptom> GrowthCheck::next_symptom(Roles roles) const {
    // A trial must not build on the replicas of one that has just failed.
    if (roles.front().tick->now < baselines_.since() + give_back_time && baselines_.any())
        return std::nullopt;
    const Observation last = window_.mean(0.0);
    const bool retry = roles.front().tick->now >= baselines_.retry_at();
    const bool could_hold_back = std::ranges::any_of(roles, [](const GrowthInput& r) {
        return r.demand->busy_share >= busy_enough_share || r.tick->ready == Replicas{0};
    });
    for (const Symptom s : all_symptoms) {
        if (!present(s) && !(retry && baselines_[s] > 0.0 && seen(s))) continue;
        if (s == Symptom::late_requests ? late_s_ < late_patience_s : !could_hold_back) continue;
        if (last.level[s] <= tolerated_[s]) continue;
        // A queue that will be gone before a replica can start needs none.
        const double ahead = window_.mean(onset_window_s).queue_growth * roles.front().tick->startup.count();
        if (s != Symptom::queue || last.level[s] + ahead > tolerated_[s]) return s;
    }
    if (baselines_[Symptom::late_requests] <= 0.0 && late_s_ >= 0.0 &&
        std::ranges::any_of(roles, in_unexplained_breach))
        return Symptom::late_requests;
    return std::nullopt;
}

// A limit in front of an engine leaves it no pause, so the busiest roles could be the cause. A full one is
// the likely cause. The engines' own symptoms name their role, and requests can be late at any role.
PerRole<bool> GrowthCheck::suspects(Symptom symptom, Roles roles, bool first_try) {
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
        return symptom == Symptom::late_requests ? r.shows_late || r.tick->breach : r.level[symptom] > 0.0;
    };

    const bool of_engines = symptom == Symptom::late_requests || symptom == Symptom::saturation;
    if (of_engines && choose(named)) return chosen;
    if (first_try && choose([](const GrowthInput& r) { return r.full(); })) return chosen;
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
        if (baselines_[s] > 0.0 && seen(s) && !present(s))
            g.baselines.push_back({s, baselines_[s], std::max(tick.now, baselines_.retry_at())});
    }
    g.breach_is_baseline =
        baselines_[Symptom::late_requests] > 0.0 && !present(Symptom::late_requests) && !r.need_explains();
    if (!g.baselines.empty() && !trial_ && tick.now < baselines_.retry_at())
        g.hold = Hold{tick.role, Reason::growth_ineffective, baselines_.since(), baselines_.retry_at()};
    return g;
}

void GrowthCheck::resume() {
    window_ = {};
    late_s_ = std::min(late_s_, 0.0);
    if (trial_) trial_->settled_s = 0.0;
}

void GrowthCheck::scale(Role role, double factor, bool by_batch_limit) {
    if (factor == 1.0) return;
    window_.scale_utilization(role, factor);
    limit_[role].scale(factor, by_batch_limit);
    if (trial_) trial_->before.utilization[role] *= factor;
    if (ended_) ended_->utilization[role] *= factor;
}

}  // namespace dynaplan::plan::pipeline
