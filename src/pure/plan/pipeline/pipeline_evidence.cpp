// Holds outcomes and unserved demand against the role that caused them.
#include "plan/pipeline/pipeline.hpp"

namespace dynaplan::plan::pipeline {

namespace {

constexpr double wake_grace_s = 60.0;      // a source or the planner restarts within this time
constexpr double unseen_window_s = 120.0;  // of the mean TTFT that no FPM shows
constexpr double little_room_share = 0.9;  // of the capacity; its estimate can be too high by the rest
constexpr double max_unseen_share = 0.5;   // of the target; routing and KV transfer do not take longer

// The symptoms that the engines and the traffic reading show for one role.
Levels symptoms_of(const Measurement& c, const Misses& misses) {
    Levels level;
    level[Symptom::late_requests] = std::min(1.0, misses.ttft + misses.itl);
    if (c.tick.fleet.hot && !c.capacity.unreachable) {
        level[Symptom::late_requests] = std::min(
            1.0, level[Symptom::late_requests] + ratio(c.work.unavoidable_requests, c.work.requests));
    }
    level[Symptom::saturation] = c.demand.saturated ? 1.0 : 0.0;
    const TrafficAdvice& traffic = c.demand.traffic;
    level[Symptom::traffic_count] =
        1.0 - std::min(1.0, ratio(std::max(traffic.window_load, c.demand.load), traffic.counted_load, 1.0));
    return level;
}

// The heard engines are full, which has its own step.
bool is_full_with_unheard(const Measurement& c) {
    return c.demand.doubt.implied > 0.0 &&
           c.demand.load + c.demand.doubt.implied >= full_share * c.tick.ready_engines();
}

// The role's own engines account for most of its late requests.
bool shows_late(const Measurement& c, double late) {
    const Misses own = estimated_misses(c.work);
    return late > 0.0 &&
           2.0 * (own.ttft + own.itl + ratio(c.work.unavoidable_requests, c.work.requests)) > late;
}

// With throughput scaling, a reading that fails is repeated only after an interval.
double source_patience_s(const PlannerConfig& config) {
    return wake_grace_s +
           (config.enable_throughput_scaling ? config.throughput_adjustment_interval.count() : 0.0);
}

}  // namespace

bool Pipeline::observe_unserved(const UnservedObserved& e, TimePoint now) {
    evidence_.take(e, now, config_.mode);
    // A role at zero has no FPM that could trigger a tick.
    return evidence_.unserved_at() == now && empty_at_ >= measured_at_;
}

std::optional<bool> Pipeline::can_wake(const RoleTick& tick) const {
    if (config_.policy.scale_to_zero == ScaleToZero::always) return true;
    // A restart of the source or the planner does not bring a replica back.
    if (tick.desired() == Replicas{0} && tick.now - evidence_.can_wake_since() < Seconds{wake_grace_s})
        return std::nullopt;
    if (evidence_.can_wake()) return evidence_.can_wake();
    if (traffic_.counts_requests()) return true;
    const bool has_no_source =
        tick.desired() == Replicas{0} && source_awaited_s_ >= source_patience_s(config_);
    return has_no_source ? std::optional{false} : std::nullopt;
}

void Pipeline::await_source(Seconds elapsed) {
    const double awaited_s = std::min(source_awaited_s_ + elapsed.count(), source_patience_s(config_));
    source_awaited_s_ = traffic_.counts_requests() ? 0.0 : awaited_s;
}

// With two roles, either may have caused a late first token. It is held against the one whose FPMs show more.
PerRole<Misses> Pipeline::find_misses(const PerRole<Measurement>& measured) const {
    PerRole<Misses> estimated;
    for (const Role role : roles_) estimated[role] = estimated_misses(measured[role].work);
    const Role entry = roles_.front();
    const Role slowest = estimated.decode.ttft > estimated[entry].ttft ? Role::decode : entry;
    return for_roles([&](Role role) {
        Misses misses = evidence_.corrected(estimated[role], measured[role].work);
        // Requests that are late by their wait in a queue are that symptom, and not a second one.
        const bool queued =
            growth_.seen(Symptom::queue) && !evidence_.sees_first_tokens(measured[role].tick.now);
        if (role != slowest || config_.mode == Mode::decode || queued) misses.ttft = estimated[role].ttft;
        if (role == Role::prefill) misses.itl = 0.0;
        return measured[role].capacity.unreachable ? Misses{} : misses;
    });
}

PerRole<Growth> Pipeline::check_growth(const PerRole<Measurement>& measured, const PerRole<Misses>& misses,
                                       const std::optional<PerRole<Work>>& work) {
    std::array<GrowthInput, all_roles.size()> inputs;
    Observation seen;
    bool known = work.has_value();
    for (std::size_t i = 0; i < roles_.size(); ++i) {
        const Role role = roles_[i];
        const Measurement& c = measured[role];
        const Levels level = symptoms_of(c, misses[role]);
        const bool late = shows_late(c, level[Symptom::late_requests]);
        inputs[i] = {&c.tick,
                     &c.demand,
                     &c.capacity,
                     level,
                     late,
                     state(role).refused,
                     config_.minimum(role),
                     c.breach,
                     batch_.may_explain(c) || is_full_with_unheard(c)};
        inputs[i].level[Symptom::queue] = evidence_.waiting(role).value_or(0.0);
        // A source that counts the waiting and the rejected requests leaves nothing to guess.
        if (evidence_.waiting(roles_.front()) && evidence_.rejected_rps() && !growth_.seen(Symptom::queue))
            inputs[i].level[Symptom::saturation] = 0.0;
        for (const Symptom s : all_symptoms) seen.level[s] = std::max(seen.level[s], inputs[i].level[s]);
        const bool empty = c.tick.ready == Replicas{0};
        seen.tokens_per_s[role] = empty ? 0.0 : c.demand.tokens_per_s;
        seen.utilization[role] = ratio(c.demand.served, c.tick.ready_engines(), 1.0);
        known = known && (c.demand.measured || empty);
    }
    if (known) {
        const Work& entry = (*work)[roles_.front()];
        seen.seconds = entry.elapsed;
        seen.served = entry.requests;
        seen.rejected = entry.rejected;
        seen.steady_growth = evidence_.steady_growth();
        for (const Role role : roles_) seen.queue_growth += ratio((*work)[role].held_back, entry.elapsed);
        seen.level[Symptom::rejections] = ratio(seen.rejected, seen.requests());
    }
    growth_.run({inputs.data(), roles_.size()}, known ? std::optional{seen} : std::nullopt, config_);
    return for_roles([&](Role role) {
        if (const double batch = growth_.take_batch_limit(role); batch > 0.0)
            state(role).meter.cap_batches(batch);
        return growth_.of(inputs[role == roles_.front() ? 0 : 1]);
    });
}

// Requests that are turned away or held back spend the budget of the fullest role.
void Pipeline::feed_back(const TickStages& stages, const std::optional<MeasuredOutcomes>& measured) {
    const double late = measured ? 1.0 - measured->attainment.value_or(1.0) : 0.0;
    const PerRole<Facts>& facts = stages.facts;
    const Work& entry = facts[roles_.front()].work;
    const Role fullest = std::ranges::max(roles_, {}, [&](Role role) {
        return ratio(facts[role].demand.served, facts[role].tick.ready_engines());
    });
    for (const Role role : roles_) {
        const Facts& c = facts[role];
        Misses misses = c.misses;
        const double rejected = ratio(entry.rejected, entry.requests + entry.rejected);
        if (role == fullest) misses.ttft += rejected;
        if (c.tick.fleet.held_back) misses.ttft = 1.0;
        // Only a trial tells whether replicas prevent the misses of engines that have room and show none.
        const bool little_room =
            c.demand.load >= little_room_share * c.tick.ready_engines() && !c.growth.symptom;
        // No margin prevents the misses of a queue that is let in at once.
        const bool shown = c.demand.load >= full_share * c.tick.ready_engines() || little_room ||
                           (growth_.lasted_s(Symptom::queue) <= 0.0 &&
                            (c.demand.overloaded || shows_late(c, misses.ttft + misses.itl)));
        const Misses excess = growth_.above_baseline(misses);
        const bool telling = !state(role).refused;
        const double estimated =
            state(role).capacity.measure(c.work, state(role).meter.cost().decode_passes, c.demand, c.tick);
        if (stages.stabilized[role].result.reason == Reason::prefix_cache)
            state(role).cache.hold(c.work.elapsed);
        if (!left_out_for(c.tick.now))
            tune(state(role).tuner, c,
                 {telling ? std::optional{shown ? excess : Misses{}} : std::nullopt,
                  std::max(estimated, late), rejected},
                 stages.recommended[role].scheduled.value_or(Replicas{0}), config_);
        const bool down = c.tick.ready == Replicas{0} && c.tick.counted_replicas > Replicas{0} &&
                          c.tick.stuck == Replicas{0};
        const double missed = telling ? std::min(1.0, excess.ttft + excess.itl) : 0.0;
        if (!config_.pools.empty())
            state(role).capacity.budget().charge(c.market.elapsed, down ? 1.0 : missed, c.market.after_loss,
                                                 role, config_);
        if (stages.allocated[role].mixed) {  // the mix covers losses
            state(role).losses = {};
        } else if (c.tick.rules.has(Rule::lost_replicas)) {
            state(role).losses.observe(c.tick, down && !c.demand.traffic.idle ? 1.0 : missed,
                                       c.losses.share > 0.0);
        }
        constexpr std::array limits{Reason::budget_capped, Reason::maximum_applied,
                                    Reason::gpu_budget_guard_hold, Reason::power_budget_clamped,
                                    Reason::safety_limit};
        state(role).refused = std::ranges::count(limits, stages.decided[role].limited.result.reason) > 0;
    }
}

// The first token also waits for a decode pass, and for what no FPM shows, such as routing and KV transfer.
// That part is learned while nothing queues for long.
void Pipeline::estimate_elsewhere(const PerRole<Facts>& facts,
                                  const std::optional<MeasuredOutcomes>& measured) {
    const Facts& entry = facts[roles_.front()];
    const double elapsed = entry.work.elapsed;
    const bool breach = std::ranges::any_of(roles_, [&](Role role) { return facts[role].tick.fleet.breach; });
    calm_s_ = breach || growth_.seen(Symptom::late_requests) ? 0.0 : calm_s_ + elapsed;
    const double decode = config_.mode != Mode::disagg
                              ? 0.0
                              : std::min(decode_.meter.first_token_s(),
                                         first_token_passes * decode_.meter.cost().configured.pass);
    const Spread& estimate = entry.tick.fleet.ttft;
    if (!measured) {
        unseen_ttft_s_ = 0.0;
    } else if (measured->ttft && estimate.count > 0.0 && calm_s_ >= outcome_window_s) {
        const double error = Seconds{*measured->ttft}.count() - estimate.sum / estimate.count;
        unseen_ttft_s_ = std::clamp(unseen_ttft_s_ + error * std::min(1.0, elapsed / unseen_window_s),
                                    -decode, max_unseen_share * Seconds{config_.ttft}.count());
    }
    state(roles_.front()).meter.set_elsewhere(std::max(0.0, decode + unseen_ttft_s_));
    if (config_.mode == Mode::disagg)
        decode_.meter.set_elsewhere(std::max(0.0, prefill_.meter.idle_ttft_s() + unseen_ttft_s_));
}

}  // namespace dynaplan::plan::pipeline
