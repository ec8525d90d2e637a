// What a trial orders.
#include "plan/pipeline/trials/growth_check.hpp"

#include "plan/pipeline/measure/guess.hpp"
#include "plan/pipeline/measure/scales.hpp"

namespace dynaplan::plan::pipeline {

namespace {

constexpr double hot_growth_factor = 6.0;  // times the late share; doubling halves the load of a hot engine
constexpr double max_headroom_factor = 1.15;  // the need adds the rest, once the replicas have helped
constexpr Replicas small_trial{8};            // a small role that is full may need this many more
constexpr double retry_growth_share = 0.33;   // of the ready replicas; enough to show an effect
constexpr double max_work_factor = 2.0;       // on the replicas for all the work, served or not
constexpr double first_work_factor = 1.5;     // the same for a planner that has only seen the symptom
constexpr double credible_work_factor = 2.5;  // on the work served
constexpr Replicas small_role{4};             // any role may try this many replicas, and this role one more

}  // namespace

// Requests per second that do not reach the engines, beyond the baselines.
double GrowthCheck::unserved_rps() const {
    const Observation last = window_.mean(0.0);
    const double span = std::min(swing_window_s, trial_->seconds + last.seconds);
    const Observation recent = window_.mean(span);
    const double rejected =
        std::max(0.0, recent.rejected - baselines_[Symptom::rejections] * recent.requests());
    if (!present(Symptom::queue)) return ratio(rejected, recent.seconds);
    return ratio(rejected, recent.seconds) + std::max(0.0, window_.steady_queue_growth(span));
}

// Works the queue off within one start-up time.
double GrowthCheck::queue_drain_rps(const RoleTick& tick) const {
    return excess(Symptom::queue) / std::max(min_drain_s, tick.startup.count());
}

// The work that is missing, over the work that is served.
double GrowthCheck::shortfall(Roles roles) const {
    const Observation recent = window_.mean(swing_window_s);
    const Observation last = window_.mean(0.0);
    const double served_rps =
        std::max(ratio(recent.served, recent.seconds), ratio(last.served, last.seconds));

    const double counted =
        ratio(unserved_rps(), served_rps) +
        std::min(ratio(queue_drain_rps(*roles.front().tick), served_rps), blind_step_share);
    const double unread = excess(Symptom::traffic_count);
    // A router that overloads one engine moves only a share of its requests to new replicas.
    const auto hot =
        std::ranges::find_if(roles, [](const GrowthInput& r) { return r.tick->fleet.hot.has_value(); });
    const bool late = trial_->symptom == Symptom::late_requests;
    double guessed = std::min(excess(late ? Symptom::late_requests : Symptom::saturation), blind_step_share);
    if (late && hot != roles.end()) {
        // Replicas that the load does not need are not doubled.
        const double needed = ratio(hot->demand->served, hot->tick->ready_engines());
        guessed = std::min(hot_growth_factor * level_now(Symptom::late_requests),
                           std::clamp(needed, blind_step_share, 1.0));
    }
    if (late && trial_->seconds < late_patience_s) guessed = 0.0;
    // The engines contradict that count of requests.
    const double most = most_on_a_guess(1.0) - 1.0;
    return std::max({counted, guessed, std::min(ratio(unread, 1.0 - unread, most), most)});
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
        load = (rps + std::min(queue_drain_rps(tick), blind_step_share * rps)) * tick.request_load;
    }
    const double headroom = trial.symptom == Symptom::late_requests ? 1.0 : max_headroom_factor;
    double engines = std::min(capacity.engines_for(load), headroom * load / capacity.usable_share);
    if (!suspect) return std::max(engines, tick.ready_engines());

    const double least = std::max(tick.ranks, tick.ready_engines() * (1.0 + least_growth_share));
    if (missing <= 0.0 && !empty) return least;
    return std::max(engines, least);
}

// The bound refers to the measured work, so that trials do not multiply each other, even across restarts.
Replicas GrowthCheck::largest_order(const GrowthInput& r, Roles roles) const {
    const RoleTick& tick = *r.tick;
    const Replicas ready = trial_->ready[tick.role];
    const double engines = static_cast<double>(ready.count()) * tick.ranks;
    if (ready == Replicas{0}) return small_trial;
    const bool retry = baselines_.wait(trial_->symptom).level > 0.0 && !is_news(trial_->symptom, roles);
    Replicas by_size = tick.replicas_for((retry ? 1.0 + retry_growth_share : flood_factor) * engines);
    if (r.overloaded()) by_size = std::max(by_size, ready + small_trial);
    // Nothing counts the work that these hide, and the role's work says nothing about its hottest engine.
    if (!r.demand->measured || tick.fleet.breach || tick.fleet.hot || trial_->symptom == Symptom::saturation)
        return by_size;
    if (!warmed_up() && !r.overloaded() && ready > small_role) return ready;
    const Role role = tick.role;
    const double factor =
        (calm_work_[role] > 0.0 || limit_[role].found_at() > 0.0 ? max_work_factor : first_work_factor) /
        r.capacity->usable_share;
    const double served = std::min(r.demand->load, r.demand->served);
    const double most = factor * (served + unserved_rps() * tick.request_load);
    // A role that is too large for a trial, or cannot get one, first gives back what its work does not need.
    if (r.refused || (ready >= tick.replicas_for(most) && ready > std::max(r.minimum, small_role)))
        return std::min(by_size, tick.replicas_for(most / (1.0 + retry_growth_share)));
    // A flood, a wrong count or a gateway that passes nothing gets a small trial.
    const double credible =
        std::max(factor * credible_work_factor * served, (1.0 + retry_growth_share) * engines);
    // The gain of one replica among several is lost in the noise.
    const Replicas least = ready + Replicas{ready > small_role ? 2 : 1};
    return std::min(by_size, std::max({tick.replicas_for(std::min(most, credible)), least, small_role}));
}

// Until the first new replica is ready, the order grows with the symptom.
void GrowthCheck::order(Roles roles) {
    Trial& trial = *trial_;
    const bool late = trial.symptom == Symptom::late_requests;
    const double span = std::min(outcome_window_s, trial.seconds + window_.mean(0.0).seconds);
    // A pause of the symptom says nothing about its cause.
    if (trial.before.level[trial.symptom] > 0.0 &&
        window_.mean(0.0).level[trial.symptom] <= tolerated_[trial.symptom])
        return;
    const PerRole<double> earlier = std::exchange(trial.before, window_.mean(span)).utilization;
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
        if (tick.fleet.in_flight.pinned()) trial.still_batch[role] = tick.fleet.in_flight.held();
        trial.overloaded[role] = r.overloaded() && seen(Symptom::late_requests);
        double& used = trial.before.utilization[role] = window_.utilization_with(trial.symptom, role, span);
        // Requests stay late for a while after the load that delayed them has gone.
        if (late) used = std::max(used, earlier[role]);
        // The other role gets the same requests, unless they are only late or no suspect can take more.
        if ((late || !can_grow) && !trial.suspect[role]) continue;
        const Replicas count =
            std::min(tick.replicas_for(engines_to_cure(r, roles)), largest_order(r, roles));
        trial.target[role] = std::max(trial.target[role], count);
    }
}

}  // namespace dynaplan::plan::pipeline
