// What a trial orders.
#include "plan/pipeline/decide/growth_check.hpp"

namespace dynaplan::plan::pipeline {

namespace {

constexpr double blind_growth_share = 0.5;  // where nothing shows how much is missing
constexpr double hot_growth_factor = 6.0;   // times the late share; doubling halves the load of a hot engine
constexpr double max_headroom_factor = 1.15;  // the need adds the rest, once the replicas have helped
constexpr double max_reading_share = 1.0;     // a count that the engines contradict at most doubles them
constexpr double max_growth_factor = 4.0;     // retries and floods inflate a count more,
constexpr Replicas small_trial{8};            // but a small role that is full may need this many more
constexpr double min_queue_drain_s = 30.0;    // a faster drain orders replicas that come too late for it
constexpr double cured_again_share = 0.95;    // of the limit; below it, the earlier cure is enough

}  // namespace

// Requests per second that do not reach the engines, beyond the baselines.
double GrowthCheck::unserved_rps() const {
    const Observation last = window_.mean(0.0);
    const double span = std::min(onset_window_s, trial_->seconds + last.seconds);
    const Observation recent = window_.mean(span);
    const double rejected =
        std::max(0.0, recent.rejected - baselines_[Symptom::rejections] * recent.requests());
    if (!present(Symptom::queue)) return ratio(rejected, recent.seconds);
    return ratio(rejected, recent.seconds) + std::max(0.0, window_.steady_queue_growth(span));
}

// Works the queue off within one start-up time.
double GrowthCheck::queue_drain_rps(const RoleTick& tick) const {
    return excess(Symptom::queue) / std::max(min_queue_drain_s, tick.startup.count());
}

// The work that is missing, over the work that is served.
double GrowthCheck::shortfall(Roles roles) const {
    const Observation recent = window_.mean(onset_window_s);
    const Observation last = window_.mean(0.0);
    const double served_rps =
        std::max(ratio(recent.served, recent.seconds), ratio(last.served, last.seconds));

    const double counted =
        ratio(unserved_rps(), served_rps) +
        std::min(ratio(queue_drain_rps(*roles.front().tick), served_rps), blind_growth_share);
    const double unread = excess(Symptom::traffic_count);
    // A router that overloads one engine moves only a share of its requests to new replicas.
    const auto hot =
        std::ranges::find_if(roles, [](const GrowthInput& r) { return r.tick->fleet.hot.has_value(); });
    const bool late = trial_->symptom == Symptom::late_requests;
    double guessed =
        std::min(excess(late ? Symptom::late_requests : Symptom::saturation), blind_growth_share);
    if (late && hot != roles.end()) {
        // Spare replicas are not doubled.
        const double needed = ratio(hot->demand->served, hot->tick->ready_engines());
        guessed = std::min(hot_growth_factor * level_now(Symptom::late_requests),
                           std::clamp(needed, blind_growth_share, 1.0));
    }
    if (late && trial_->seconds < late_patience_s) guessed = 0.0;
    return std::max(
        {counted, guessed, std::min(ratio(unread, 1.0 - unread, max_reading_share), max_reading_share)});
}

// The engines that serve the missing work too. A suspect role is taken to be at its limit now.
double GrowthCheck::engines_to_cure(const GrowthInput& r, Roles roles) const {
    const Trial& trial = *trial_;
    const RoleTick& tick = *r.tick;
    const Capacity& capacity = *r.capacity;
    const bool suspect = trial.suspect[tick.role];
    const double missing = shortfall(roles);
    const bool empty =
        std::ranges::any_of(roles, [](const GrowthInput& any) { return any.tick->ready == Replicas{0}; });
    double load = (suspect ? r.usable_engines() : r.demand->served) * (1.0 + missing);
    if (empty) {
        const double rps = unserved_rps();
        load = (rps + std::min(queue_drain_rps(tick), blind_growth_share * rps)) * tick.request_load;
    }
    const double headroom = trial.symptom == Symptom::late_requests ? 1.0 : max_headroom_factor;
    double engines = std::min(capacity.engines_for(load), headroom * load / capacity.usable_share);
    if (!suspect) return std::max(engines, tick.ready_engines());

    const double least = std::max(tick.ranks, tick.ready_engines() * (1.0 + least_growth_share));
    if (missing <= 0.0 && !empty) return least;
    // A symptom that returns below the learned limit needs only the replicas that cured it before.
    const double used = trial.before.utilization[tick.role];
    if (ended_ && ended_->symptom == trial.symptom && capacity.usable_share < 1.0 &&
        used < cured_again_share * capacity.usable_share)
        engines =
            std::min(engines, ratio(used * tick.ready_engines(), ended_->utilization[tick.role], engines));
    return std::max(engines, least);
}

// Until the first new replica is ready, the order grows with the symptom.
void GrowthCheck::order(Roles roles) {
    Trial& trial = *trial_;
    const bool late = trial.symptom == Symptom::late_requests;
    const double span = std::min(outcome_window_s, trial.seconds + window_.mean(0.0).seconds);
    const PerRole<double> earlier = std::exchange(trial.before, window_.mean(span)).utilization;
    trial.before.steady_growth = window_.steady_queue_growth(span);
    trial.before_peak = window_.peak(span);
    const bool can_grow = std::ranges::any_of(roles, [&](const GrowthInput& r) {
        return trial.suspect[r.tick->role] && (!r.refused || r.starting());
    });
    for (const GrowthInput& r : roles) {
        const RoleTick& tick = *r.tick;
        const Role role = tick.role;
        // One role may grow while the suspect waits for its replicas. Engines that are heard again are no
        // growth.
        if (!tick.restraint.ready_unknown) trial.ready[role] = std::min(trial.ready[role], tick.ready);
        const double before = static_cast<double>(trial.ready[role].count()) * tick.ranks;
        double& used = trial.before.utilization[role] = window_.utilization_with(trial.symptom, role, span);
        // Requests stay late for a while after the load that delayed them has gone.
        if (late && seen(trial.symptom)) used = std::max(used, earlier[role]);
        // The other role gets the same requests, unless they are only late or no suspect can take more.
        if ((late || !can_grow) && !trial.suspect[role]) continue;
        // A trial does not multiply what the one just before it ordered beyond the need.
        const double proved = follows_a_trial() ? r.capacity->engines_for(r.demand->served) : HUGE_VAL;
        const double engines = std::clamp(max_growth_factor * proved, (1.0 + least_growth_share) * before,
                                          max_growth_factor * before);
        const Replicas most =
            std::max(tick.replicas_for(engines), trial.ready[role] + (r.full() ? small_trial : Replicas{1}));
        trial.target[role] =
            std::max(trial.target[role], std::min(tick.replicas_for(engines_to_cure(r, roles)), most));
    }
}

}  // namespace dynaplan::plan::pipeline
