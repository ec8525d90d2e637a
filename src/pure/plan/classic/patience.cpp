#include "plan/classic/patience.hpp"

#include <algorithm>

namespace dynaplan::plan {

namespace {

// Engines with their weights on the node take half a minute to five. The first measured start corrects this.
constexpr Seconds startup_unmeasured{180.0};
constexpr double late_startups = 4.0;
// Constant load must not reverse within ten minutes. Slower replicas are kept for their start-up time.
constexpr Seconds reversal_horizon_least{600.0};
constexpr Seconds reversal_horizon_most{3600.0};
// Demand from reports is known within seconds, so it needs a shorter memory. What has grown stays longer.
constexpr Seconds live_memory{60.0};
constexpr Seconds live_after_growth{600.0};

// As measured, or doubled as often as an order has been waiting for longer already.
Seconds startup_expected(const StartupMeter& startup, TimePoint now) {
    Seconds expected = startup.measured().value_or(startup_unmeasured);
    // One that never comes up is no reason to look hours ahead.
    const Seconds most =
        startup.measured() ? std::max(late_startups * expected, startup_unmeasured) : reversal_horizon_most;
    while (expected < std::min(startup.waiting(now), most)) expected *= 2.0;
    return expected;
}

}  // namespace

Seconds shrink_after(std::optional<Seconds> startup) {
    return std::clamp(startup.value_or(Seconds{0.0}), reversal_horizon_least, reversal_horizon_most);
}

void add_patience(Role role, const Guard& guard, const PlannerConfig& config, TickInput& in) {
    const StartupMeter& startup = guard.fleet(role).startup();
    in.startup_expected = std::max(in.startup_expected, startup_expected(startup, in.now));
    in.starting_for[role] = startup.waiting(in.now);
    Restraint& r = in.restraint[role];
    const bool foreign = r.closed == Reason::paused || r.closed == Reason::standby;
    if (foreign) r.lower_windows = INT64_MIN / 2;  // not even a sustained wish takes replicas back
    if (foreign || config.policy.scaling_guard != ScalingGuard::always) return;

    const RoleHistory& h = guard.history(role);
    const Seconds horizon = shrink_after(startup.measured());
    const auto within = [&](std::optional<TimePoint> at, Seconds span) { return at && in.now < *at + span; };
    r.lower_windows = h.lower_windows;
    r.lower_since = h.lower_since;
    // A lull can fool one look, so the survivors must have had room for long, or ample room for a while.
    const bool unproven =
        within(h.no_room_at, horizon) && within(h.not_ample_at, config.policy.averages_window);
    if (unproven || within(h.grown_at, horizon)) r.load_shrink_blocked = Reason::scaling_in_progress;
    r.steady_shrink_at_least = r.shrink_at_least = h.needed.largest(in.now - horizon);
    r.falling_shrink_at_least =
        h.needed.largest(in.now - std::max(live_memory, startup.measured().value_or(Seconds{0.0}) / 2.0));
    if (within(h.grown_at, horizon)) r.steady_shrink_at_least = std::max(r.shrink_at_least, {h.ready});
    if (within(h.grown_at, live_after_growth) || within(h.changed_at, live_memory))
        r.falling_shrink_at_least = std::max(r.falling_shrink_at_least, {h.ready});
}

void remember_tick(Role role, Guard& guard, const PlannerConfig& config, const ScheduledTick& tick,
                   const TickResult& result) {
    RoleHistory& h = guard.history(role);
    if (result.room[role] == Room::none) h.no_room_at = tick.at;
    if (result.room[role].value_or(Room::ample) != Room::ample) h.not_ample_at = tick.at;
    h.needed.forget_before(tick.at - reversal_horizon_most);
    const std::optional<Replicas>& needed = result.needed_with_margin[role];
    if (needed && config.policy.scaling_guard == ScalingGuard::always) h.needed.add_bounded(tick.at, *needed);
    if (!result.asked[role]) return;
    const bool lower = *result.asked[role] < guard.expected(role).value_or(h.ready);
    if (tick.run_throughput) h.lower_windows = lower ? h.lower_windows + 1 : 0;
    if (config.enable_throughput_scaling) return;
    h.lower_since = lower ? std::optional{h.lower_since.value_or(tick.at)} : std::nullopt;
}

}  // namespace dynaplan::plan
