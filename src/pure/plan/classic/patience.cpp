#include "plan/classic/patience.hpp"

#include <algorithm>

namespace dynaplan::plan {

namespace {

// Constant load must not reverse within ten minutes. Slower replicas are kept for their start-up time.
constexpr Seconds reversal_horizon_least{600.0};
constexpr Seconds reversal_horizon_most{3600.0};

}  // namespace

Seconds shrink_after(std::optional<Seconds> startup) {
    return std::clamp(startup.value_or(Seconds{0.0}), reversal_horizon_least, reversal_horizon_most);
}

void add_patience(Role role, const Guard& guard, const PlannerConfig& config, TickInput& in) {
    Restraint& r = in.restraint[role];
    const bool foreign = r.closed == Reason::paused || r.closed == Reason::standby;
    if (foreign || config.follows_dynamo()) return;

    const RoleHistory& h = guard.history(role);
    const Seconds horizon = shrink_after(guard.startup(role));
    const auto within = [&](std::optional<TimePoint> at, Seconds span) { return at && in.now < *at + span; };
    r.lower_since = h.lower_since;
    // A lull can fool one look, so the survivors must have had room for long, or ample room for a while.
    const bool unproven =
        within(h.no_room_at, horizon) && within(h.not_ample_at, config.policy.averages_window);
    if (unproven || within(h.grown_at, horizon)) r.load_shrink_blocked = Reason::scaling_in_progress;
}

void remember_tick(Role role, Guard& guard, const ScheduledTick& tick, const TickResult& result) {
    RoleHistory& h = guard.history(role);
    if (result.room[role] == Room::none) h.no_room_at = tick.at;
    if (result.room[role].value_or(Room::ample) != Room::ample) h.not_ample_at = tick.at;
    if (!result.asked[role]) return;
    const bool lower = *result.asked[role] < guard.expected(role).value_or(h.ready);
    h.lower_since = lower ? std::optional{h.lower_since.value_or(tick.at)} : std::nullopt;
}

}  // namespace dynaplan::plan
