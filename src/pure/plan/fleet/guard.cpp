#include "plan/fleet/guard.hpp"

#include <algorithm>
#include <cstdint>
#include <limits>
#include <utility>

#include "core/algorithm_choice.hpp"

namespace dynaplan::plan {

namespace {

// Engines with their weights on the node take half a minute to five. What is ordered too early by this guess
// is less than what is missing where it is too short: the first measured start corrects it.
constexpr Seconds startup_unmeasured{180.0};
constexpr Seconds first_reports{3.0};  // an engine reports after each pass, and every second while idle
constexpr Seconds asked_again_after{60.0};
constexpr double late_startups = 4.0;
constexpr Seconds acknowledgement_wait{1800.0};
// Constant load must not reverse within ten minutes: what speaks for shrinking has to have held for as long,
// since the next ten minutes are as likely to bring a burst as the last ones. Capacity that takes longer to
// start is worth keeping for as long as it would take to get it back, up to an hour.
constexpr Seconds reversal_horizon_least{600.0};
constexpr Seconds reversal_horizon_most{3600.0};
// Where demand is read from reports it is known within seconds: what the last minute needed is kept, or half
// a start-up time. What has grown stays for a while, whatever made it grow.
constexpr Seconds live_memory{60.0};
constexpr Seconds live_after_growth{600.0};

TimePoint after(const std::optional<TimePoint>& last, Seconds patience) {
    return last ? *last + patience : at_seconds(-std::numeric_limits<double>::infinity());
}

}  // namespace

Guard::Guard(const PlannerConfig& c)
    : mode_{c.mode},
      always_{c.policy.scaling_guard == ScalingGuard::always},
      engine_silent_{c.policy.engine_silent},
      averages_window_{c.policy.averages_window},
      tolerant_{c.policy.reconcile == Reconcile::tolerant},
      pipeline_{uses_pipeline(c)},
      paused_{c.paused} {
    reconfigure(c, TimePoint{});
}

void Guard::reconfigure(const PlannerConfig& c, TimePoint now) {
    for (const Role role : all_roles) {
        if (c.paused[role] && !paused_[role]) roles_[role].paused_at = now;
        fleet(role).set_deadline(c.policy.guard_deadline);
    }
    paused_ = c.paused;
    engine_silent_ = c.policy.engine_silent;
}

void Guard::note(Cause& cause, std::optional<Reason> reason, TimePoint now) {
    if (!reason) return cause.reset();
    if (!cause || cause->first != *reason) cause.emplace(*reason, now);
}

void Guard::settle(TimePoint now) {
    settled_at_ = now;
    for (const Role role : all_roles) {  // paused by the configuration, from the start
        if (paused_[role] && !roles_[role].looked) roles_[role].paused_at = now;
    }
}

void Guard::bus(bool connected, TimePoint now) {
    if (connected && !connected_) settle(now);
    if (connected != connected_) bus_since_ = now;
    connected_ = connected;
}

void Guard::leader(bool leading, TimePoint now) {
    if (leading && !leading_) settle(now);
    if (leading != leading_) leader_since_ = now;
    leading_ = leading;
}

void Guard::discovery(bool complete, TimePoint now) {
    if (complete && unlisted()) settle(now);
    if (!complete && !unlisted()) unlisted_since_ = now;
    listed_ = complete;
}

Seconds Guard::shrink_after(std::optional<Seconds> startup) {
    return std::clamp(startup.value_or(Seconds{0.0}), reversal_horizon_least, reversal_horizon_most);
}

Seconds Guard::startup_expected(Role role, TimePoint now) const {
    const StartupMeter& startup = fleet(role).startup();
    Seconds expected = startup.measured().value_or(startup_unmeasured);
    // One that never comes up is no reason to look hours ahead.
    const Seconds most =
        startup.measured() ? std::max(late_startups * expected, startup_unmeasured) : reversal_horizon_most;
    while (expected < std::min(startup.waiting(now), most)) expected *= 2.0;
    return expected;
}

void Guard::look(Role role, const WorkerCensus& workers, TimePoint now) {
    RoleState& s = roles_[role];
    s.workers = workers;
    if (always_) s.fleet.drop_stale_inventory(workers.running);
    const Inventory& inventory = s.fleet.inventory();
    const Replicas ready = inventory.ready.value_or(workers.running);
    const bool heard_again = ready_unknown(inventory, now);  // who is, has not started just now
    const bool new_capacity = !heard_again || (pipeline_ && s.fleet.awaits_order());  // or was just ordered
    if (s.fleet.reconcile(ready, !heard_again, now) && new_capacity) s.grown_at = now;
    if (!always_ || open_.empty() || !open_.back().proposal) {
        // A worker that counts though it never reported has not shown when it started.
        const bool told = listed() && !inventory.ready;
        s.fleet.startup().counted(told ? std::min(ready, workers.reported) : ready, !heard_again, now);
    }
    if (s.looked && ready != s.ready) {
        s.changed_at = now;
        s.no_room_at = now;  // the new survivors have not shown anything yet
        s.not_ample_at = now;
    }
    s.looked = true;
    s.ready = ready;
    if (s.fleet.long_lost(now) > Replicas{0} && counted(role, now) && !paused_[role])
        s.fleet.write_off_unavailable(now);
    const bool missing = tolerant_ && workers.reported < ready;
    if (!missing) {
        s.missing_since.reset();
    } else if (!s.missing_since) {
        s.missing_since = now;
    }
}

std::optional<Replicas> Guard::expected(Role role) const {
    const RoleFleet& replicas = fleet(role);
    const std::optional<Replicas> desired = replicas.desired();
    if (!desired && always_ && replicas.ready() > roles_[role].ready) return replicas.ready();  // run unheard
    if (always_) return desired;
    if (replicas.inventory().expected || replicas.inventory().ready) return replicas.inventory().expected;
    // The reference rules wait while expected differs from ready.
    return desired ? std::optional{*desired - replicas.lost()} : std::nullopt;
}

std::optional<Replicas> Guard::observed(Role role, TimePoint now) const {
    const RoleFleet& replicas = fleet(role);
    if (!always_ || !has_role(mode_, role)) return std::nullopt;
    if (replicas.desired()) return replicas.desired();
    // Silence must not become a target of 0.
    if (replicas.ready() == Replicas{0} && !counted(role, now)) return std::nullopt;
    return replicas.ready();
}

bool Guard::counted(Role role, TimePoint now) const {
    const RoleState& s = roles_[role];
    if (s.fleet.inventory().ready) return true;
    if (!connected_ || unlisted() || settling(now)) return false;
    return s.ready > Replicas{0} || (listed() && s.workers.joined == Replicas{0});
}

Restraint Guard::restraint(Role role, TimePoint now) const {
    Restraint r;
    if (leading_ && paused_[role]) {
        r.closed = Reason::paused;
        r.frozen = true;
        r.lower_windows = INT64_MIN / 2;
        r.since = roles_[role].paused_at;
        return r;
    }
    if (!always_ && leading_) return r;
    const RoleState& s = roles_[role];
    r.lower_windows = s.lower_windows;
    r.lower_since = s.lower_since;
    if (!leading_) {
        r.closed = Reason::standby;
        r.frozen = true;
        r.lower_windows = INT64_MIN / 2;  // not even a sustained wish: another planner decides
        r.lower_since.reset();
        r.since = leader_since_;
        return r;
    }
    const auto close = [&](Reason reason, TimePoint since, TimePoint deadline) {
        if (now >= deadline) return;  // a hold ends by itself
        r.closed = reason;
        r.frozen = reason != Reason::scaling_in_progress;
        r.since = since;
        r.deadline = deadline;
    };
    const Inventory& inventory = s.fleet.inventory();
    if (!open_.empty()) {
        const OpenDecision& open = open_.back();
        close(Reason::decision_pending, open.since,
              std::max(open.since + std::max(s.fleet.deadline(), acknowledgement_wait),
                       after(open.asked_at, asked_again_after)));
    } else if (const auto since = s.fleet.changing_since()) {
        close(Reason::scaling_in_progress, *since, *since + s.fleet.deadline());
    }
    // A decision names every role, so it would cut one that has no known count to the engines heard so far.
    const bool uncounted = std::ranges::any_of(all_roles, [&](Role each) {
        return has_role(mode_, each) && !fleet(each).desired() && ready_unknown(fleet(each).inventory(), now);
    });
    if (pipeline_ && concluded_ && uncounted && !listed() && !r.frozen)
        close(Reason::engines_missing, settled_at_, settled_at_ + first_reports);
    r.ready_unknown = ready_unknown(inventory, now);
    // If no worker is heard, the fault is more likely on the way to the planner.
    if (inventory.ready || (counted(role, now) && s.ready > Replicas{0})) {
        r.lost = s.fleet.lost();
        r.overdue = s.fleet.overdue(now);
    }
    if (!r.closed && now < after(s.fleet.rolling_since(), s.fleet.deadline()))
        r.shrink_blocked = Reason::scaling_in_progress;
    const bool missing = s.missing_since && now - *s.missing_since < engine_silent_;
    if (tolerant_ && (!connected_ || unlisted() || settling(now) || missing))
        r.shrink_blocked = Reason::engines_missing;
    if (always_ && may_shrink_at(s) > now) r.load_shrink_blocked = Reason::scaling_in_progress;
    if (always_) {
        r.shrink_at_least = s.needed.largest(now - shrink_after(s.fleet.startup().measured()));
        const auto stays = [&](const std::optional<TimePoint>& changed, Seconds patience) {
            return changed && now < *changed + patience ? std::optional{s.ready} : std::nullopt;
        };
        r.steady_shrink_at_least =
            std::max(r.shrink_at_least, stays(s.grown_at, shrink_after(s.fleet.startup().measured())));
        r.falling_shrink_at_least = std::max(
            {s.needed.largest(
                 now - std::max(live_memory, s.fleet.startup().measured().value_or(Seconds{0.0}) / 2.0)),
             stays(s.grown_at, live_after_growth), stays(s.changed_at, live_memory)});
    }
    if (always_ && s.grown_at && s.changed_at <= s.grown_at && now < *s.grown_at + drain_time(s))
        r.load_growth_blocked = Reason::scaling_in_progress;
    if (tolerant_ && settling(now)) {
        const Replicas size =
            s.fleet.ready() > Replicas{0} || inventory.ready ? s.fleet.ready() : s.fleet.last_size(now);
        r.growth_at_least = s.fleet.desired().value_or(size);
    } else if (tolerant_ && !inventory.ready && s.ready == Replicas{0}) {
        // All are silent, or have left at once, as when all are replaced: the fleet as it was last known.
        const Replicas known = std::max(s.fleet.last_size(now), s.workers.joined);
        if (known > Replicas{0}) r.minimum_at_least = s.fleet.desired().value_or(known);
    }
    return r;
}

// A queue that built up while replicas started is worked off before it may ask for more of them: half a
// start-up time.
Seconds Guard::drain_time(const RoleState& s) const {
    return std::max(averages_window_, s.fleet.startup().measured().value_or(Seconds{0.0}) / 2.0);
}

// From then on load may shrink the role. One look at the survivors of a scale-down can be fooled by a lull of
// the arrivals: they must have had room at every load tick of ten minutes, or ample room, which no lull of
// the usual size pretends, for as long as the averages look back. A change of the ready count starts this
// anew, and growth has ten minutes to show that it was not for a moment only.
TimePoint Guard::may_shrink_at(const RoleState& s) const {
    const Seconds horizon = shrink_after(s.fleet.startup().measured());
    const TimePoint shown = std::min(after(s.no_room_at, horizon), after(s.not_ample_at, averages_window_));
    return std::max(shown, after(s.grown_at, horizon));
}

std::vector<Hold> Guard::holds(TimePoint now, std::optional<TimePoint> next_tick) const {
    std::vector<Hold> list;
    for (const Role role : all_roles) {
        if (!has_role(mode_, role)) continue;
        const RoleState& s = roles_[role];
        const Restraint r = restraint(role, now);
        // The retry of a refused proposal is no pending decision.
        const bool retry = refusal_ && r.closed == Reason::decision_pending && !open_.front().decision;
        if (r.closed && !retry && r.closed != Reason::engines_missing) {
            list.push_back({role, *r.closed, *r.since, r.deadline});
        } else if (r.load_growth_blocked && s.wants_growth) {
            list.push_back({role, *r.load_growth_blocked, *s.grown_at, *s.grown_at + drain_time(s)});
        } else if (const auto since = s.fleet.rolling_since();
                   since && r.shrink_blocked == Reason::scaling_in_progress) {
            list.push_back({role, Reason::scaling_in_progress, *since, *since + s.fleet.deadline()});
        }
        if (r.shrink_blocked == Reason::engines_missing) {
            const bool missing = s.missing_since && now - *s.missing_since < engine_silent_;
            const TimePoint since = !connected_                 ? bus_since_
                                    : unlisted()                ? unlisted_since_
                                    : settling(now) || !missing ? settled_at_
                                                                : *s.missing_since;
            const bool ends = connected_ && !unlisted();
            const auto deadline = ends ? std::optional{since + engine_silent_} : std::nullopt;
            list.push_back({role, Reason::engines_missing, since, deadline});
        }
        for (const Cause& cause : {refusal_, s.limit}) {
            if (!cause) continue;
            const bool waits_for_store = cause->first == Reason::store_unavailable;
            list.push_back({role, cause->first, cause->second, waits_for_store ? std::nullopt : next_tick});
        }
    }
    return list;
}

void Guard::asked(const TickResult& result, bool throughput_tick, bool throughput_scaling, TimePoint now) {
    if (!result.scale_to && (open_.empty() || open_.back().decision))
        refusal_.reset();  // nothing waits for the store any more
    for (const Role role : all_roles) {
        RoleState& s = roles_[role];
        if (result.room[role] && *result.room[role] == Room::none) s.no_room_at = now;
        if (result.room[role] && *result.room[role] != Room::ample) s.not_ample_at = now;
        s.needed.forget_before(now - reversal_horizon_most);
        if (always_ && result.needed_with_margin[role]) s.needed.add(now, *result.needed_with_margin[role]);
        if (!result.asked[role]) continue;
        const Replicas standing = expected(role).value_or(s.ready);
        const bool lower = *result.asked[role] < standing;
        s.wants_growth = *result.asked[role] > standing;
        if (throughput_tick) s.lower_windows = lower ? s.lower_windows + 1 : 0;
        if (!throughput_scaling) {
            if (!lower) {
                s.lower_since.reset();
            } else if (!s.lower_since) {
                s.lower_since = now;
            }
        }
    }
}

}  // namespace dynaplan::plan
