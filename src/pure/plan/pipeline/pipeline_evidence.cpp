// Holds outcomes and unserved demand against the role that caused them.
#include "plan/pipeline/pipeline.hpp"

namespace dynaplan::plan::pipeline {

namespace {

constexpr double wake_grace_s = 60.0;      // a source or the planner restarts within this time
constexpr double unseen_window_s = 120.0;  // of the mean TTFT that no FPM shows
constexpr double max_unseen_share = 0.5;   // of the target; routing and KV transfer do not take longer

}  // namespace

bool Pipeline::observe_unserved(const UnservedObserved& e, TimePoint now) {
    evidence_.take(e, now, config_.mode);
    // A role at zero has no FPM that could trigger a tick.
    return evidence_.unserved_at() == now && empty_at_ >= measured_at_;
}

// A rejection does not name a role. If this choice is wrong, the scale-up makes the other role the busiest.
Role Pipeline::busiest_role(const PerRole<Work>& work, const TickInput& in) const {
    const FpmSnapshot engines = in.fpm.value_or(FpmSnapshot{});
    return std::ranges::max(roles_, {}, [&](Role role) {
        return ratio(state(role).meter.cost().load(work[role]), static_cast<double>(engines[role].size()));
    });
}

std::optional<bool> Pipeline::can_wake(const RoleTick& tick) const {
    if (config_.policy.scale_to_zero == ScaleToZero::always) return true;
    // A restart of the source or the planner does not bring a replica back.
    if (tick.desired() == Replicas{0} && tick.now - evidence_.can_wake_since() < Seconds{wake_grace_s})
        return std::nullopt;
    if (evidence_.can_wake()) return evidence_.can_wake();
    return traffic_.counts_requests() ? std::optional{true} : std::nullopt;
}

void Pipeline::feed_back(const PerRole<RoleStages>& stages) {
    PerRole<Misses> estimated;
    for (const Role role : roles_)
        estimated[role] = estimated_misses(stages[role].work, stages[role].tick.fleet);
    const Role entry = roles_.front();
    const double rejected =
        ratio(stages[entry].work.rejected, stages[entry].work.requests + stages[entry].work.rejected);
    estimated[entry].ttft = std::max(0.0, estimated[entry].ttft - rejected);
    estimated[rejecting_].ttft = std::min(1.0, estimated[rejecting_].ttft + rejected);
    const Role slowest = estimated.decode.ttft > estimated[entry].ttft ? Role::decode : entry;
    for (const Role role : roles_) {
        const RoleStages& c = stages[role];
        Misses misses = evidence_.corrected(estimated[role], c.work);
        // With one role of two, the other one may have caused a late first token.
        if (role != slowest || config_.mode == Mode::decode) misses.ttft = estimated[role].ttft;
        if (role == Role::prefill) misses.itl = 0.0;
        const bool may_grow = !c.recommended.hold && c.limited.result.reason != Reason::budget_capped &&
                              c.limited.result.reason != Reason::maximum_applied;
        state(role).capacity.measure(c.work, misses, c.demand, c.capacity, c.tick, may_grow, config_);
    }
}

// The first token also waits for a decode pass, and for what no FPM shows, such as routing and KV transfer.
// That part is learned while nothing queues for long.
void Pipeline::estimate_elsewhere(const PerRole<RoleStages>& stages,
                                  const std::optional<MeasuredOutcomes>& measured) {
    const RoleStages& entry = stages[roles_.front()];
    const double elapsed = entry.work.elapsed;
    const bool breach =
        std::ranges::any_of(roles_, [&](Role role) { return stages[role].tick.fleet.breach; });
    calm_s_ = breach ? 0.0 : calm_s_ + elapsed;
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
