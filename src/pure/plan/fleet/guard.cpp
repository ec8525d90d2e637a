#include "plan/fleet/guard.hpp"

#include <algorithm>
#include <utility>

#include "core/algorithm_choice.hpp"

namespace dynaplan::plan {

namespace {

constexpr Seconds first_reports{3.0};  // an engine reports after each pass, and every second while idle
constexpr Seconds asked_again_after{60.0};
constexpr Seconds acknowledgement_wait{1800.0};

}  // namespace

Guard::Guard(const PlannerConfig& c)
    : mode_{c.mode},
      classic_{!uses_pipeline(c)},
      restrains_{!c.follows_dynamo()},
      engine_silent_{c.policy.engine_silent},
      averages_window_{c.policy.averages_window},
      paused_{c.paused} {
    reconfigure(c, TimePoint{});
}

void Guard::reconfigure(const PlannerConfig& c, TimePoint now) {
    for (const Role role : all_roles) {
        if (c.paused[role] && !paused(role)) roles_[role].paused_at = now;
        fleet(role).configure({c.policy.guard_deadline, c.startup_time, classic_});
    }
    pools_.configure(c);
    paused_ = c.paused;
    startup_time_ = c.startup_time;
}

void Guard::pause_fleet(bool paused, TimePoint now) {
    for (const Role role : all_roles) {
        if (paused && !this->paused(role)) roles_[role].paused_at = now;
    }
    fleet_paused_ = paused;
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

bool Guard::look(Role role, const WorkerCensus& workers, TimePoint now) {
    RoleState& s = roles_[role];
    s.workers = workers;
    if (restrains_) s.fleet.drop_stale_inventory(workers.running);
    const Inventory& inventory = s.fleet.inventory();
    const Replicas ready = inventory.ready.value_or(workers.running);
    const bool heard_again = ready_unknown(inventory, now);  // who is, has not started just now
    const bool ordered = s.fleet.awaits_order();
    const bool grew = s.fleet.reconcile(ready, !heard_again, now);
    if (grew && !heard_again) s.grown_at = now;
    // The default policy can raise an open order several times, so a start does not wait for an
    // acknowledgement.
    if (!classic_ || !restrains_ || open_.empty() || !open_.back().proposal) {
        // A worker that counts though it never reported has not shown when it started.
        const bool told = listed() && !inventory.ready;
        s.fleet.startup().counted(told ? std::min(ready, workers.reported) : ready, !heard_again, now);
        // Replay compares the classic policy's state with checkpoints of releases that stored no more.
        classic_ ? s.fleet.startup().keep_latest_only() : s.fleet.startup().expire(now);
    }
    // The new survivors have not shown anything yet.
    if (s.looked && ready != s.ready) s.changed_at = s.no_room_at = s.not_ample_at = now;
    s.looked = true;
    s.ready = ready;
    if (s.fleet.long_lost(now) > Replicas{0} && counted(role, now) && !paused(role))
        s.fleet.write_off_unavailable(now);
    const bool missing = restrains_ && workers.reported < ready;
    s.missing_since = missing ? std::optional{s.missing_since.value_or(now)} : std::nullopt;
    return grew && ordered;
}

std::optional<Replicas> Guard::expected(Role role) const {
    const RoleFleet& replicas = fleet(role);
    const std::optional<Replicas> desired = replicas.desired();
    if (!desired && restrains_ && replicas.ready() > roles_[role].ready)
        return replicas.ready();  // run unheard
    if (restrains_) return desired;
    if (replicas.inventory().expected || replicas.inventory().ready) return replicas.inventory().expected;
    // The reference rules wait while expected differs from ready.
    return desired ? std::optional{*desired - replicas.lost()} : std::nullopt;
}

std::optional<Replicas> Guard::observed(Role role, TimePoint now) const {
    const RoleFleet& replicas = fleet(role);
    if (!restrains_ || !has_role(mode_, role)) return std::nullopt;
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
    const RoleState& s = roles_[role];
    if (!leading_ || paused(role)) {
        r.closed = leading_ ? Reason::paused : Reason::standby;
        r.frozen = true;
        r.since = leading_ ? s.paused_at : leader_since_;
        return r;
    }
    if (const auto& since = s.fleet.inventory().workload.missing_since) {
        r.closed = Reason::workload_missing;
        r.frozen = true;
        r.since = since;
        return r;
    }
    if (!restrains_) return r;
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
                       open.asked_at.value_or(open.since) + asked_again_after));
    } else if (const auto since = s.fleet.changing_since()) {
        close(Reason::scaling_in_progress, *since, *since + s.fleet.deadline());
    }
    r.ready_unknown = ready_unknown(inventory, now);
    // If no worker is heard, the fault is more likely on the way to the planner.
    if (inventory.ready || (counted(role, now) && s.ready > Replicas{0})) {
        r.blocked = s.fleet.blocked();
        r.overdue = std::max(s.fleet.overdue(now), r.blocked);
        r.lost = std::max(Replicas{0}, s.fleet.lost() + s.fleet.overdue(now) - r.overdue);
        r.updating = s.fleet.updating();
        r.unready_kept = s.fleet.unready_kept();
        if (!inventory.ready && !listed()) {
            const bool due = s.fleet.starting_since() <= now - planned_startup().value_or(startup_time_);
            r.may_serve = s.fleet.overdue(now) + (due ? s.fleet.starting(now) : Replicas{0});
        }
        r.disrupted = inventory.constraints.disrupted;
    }
    r.min_replicas = inventory.constraints.min_replicas;
    r.min_available = inventory.constraints.min_available;
    if (const auto since = s.fleet.rolling_since(); since && !r.closed && now < *since + s.fleet.deadline())
        r.shrink_blocked = Reason::scaling_in_progress;
    const bool missing = s.missing_since && now - *s.missing_since < engine_silent_;
    if (!connected_ || unlisted() || settling(now) || missing) r.shrink_blocked = Reason::engines_missing;
    if (s.grown_at && s.changed_at <= s.grown_at && now < *s.grown_at + drain_time(s))
        r.load_growth_blocked = Reason::scaling_in_progress;
    if (settling(now)) {
        const Replicas size =
            s.fleet.ready() > Replicas{0} || inventory.ready ? s.fleet.ready() : s.fleet.last_size(now);
        r.growth_at_least = s.fleet.desired().value_or(size);
    } else if (!inventory.ready && s.ready == Replicas{0}) {
        // All are silent, or have left at once, as when all are replaced: the fleet as it was last known.
        const Replicas known = std::max(s.fleet.last_size(now), s.workers.joined);
        if (known > Replicas{0}) r.minimum_at_least = s.fleet.desired().value_or(known);
    }
    return r;
}

// A decision names every role, so it would cut one that has no known count to the engines heard so far.
// If none is heard, it would repeat the count of a failed decision, for which the budget has kept no room.
void Guard::await_counts(Restraint& r, TimePoint now) const {
    const bool uncounted = std::ranges::any_of(all_roles, [&](Role each) {
        const RoleFleet& replicas = fleet(each);
        const bool early =
            now < settled_at_ + first_reports || (replicas.ready() == Replicas{0} && settling(now));
        return early && has_role(mode_, each) && !replicas.desired() &&
               ready_unknown(replicas.inventory(), now);
    });
    if (!uncounted || !concluded_ || listed() || r.frozen) return;
    r.closed = Reason::engines_missing;
    r.frozen = true;
}

std::optional<Seconds> Guard::planned_startup() const {
    std::optional<Seconds> longest;
    std::size_t starts = 0;
    for (const Role role : roles_in(mode_)) {
        const StartupMeter& meter = fleet(role).startup();
        longest = std::max(longest, classic_ ? meter.measured() : meter.high());
        starts += meter.recent_starts();
    }
    if (classic_ || !longest || starts >= StartupMeter::convincing_starts) return longest;
    return std::max(*longest, startup_time_);
}

// The default setting is an assumption. Any other value is the operator's statement about the slowest start.
Seconds Guard::schedule_startup() const {
    const Seconds planned = planned_startup().value_or(startup_time_);
    return startup_time_ == PlannerConfig{}.startup_time ? planned : std::max(planned, startup_time_);
}

// A queue that built up while replicas started is worked off before it may ask for more of them.
Seconds Guard::drain_time(const RoleState& s) const {
    return std::max(averages_window_, s.fleet.startup().measured().value_or(Seconds{0.0}) / 2.0);
}

std::vector<Hold> Guard::holds(TimePoint now, std::optional<TimePoint> next_tick) const {
    std::vector<Hold> list;
    for (const Role role : roles_in(mode_)) {
        const RoleState& s = roles_[role];
        const Restraint r = restraint(role, now);
        // The retry of a refused proposal is no pending decision.
        const bool retry = refusal_ && r.closed == Reason::decision_pending && !open_.front().decision;
        if (r.closed && !retry) {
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

void Guard::asked(const TickResult& result) {
    if (!result.scale_to && (open_.empty() || open_.back().decision))
        refusal_.reset();  // nothing waits for the store any more
    for (const Role role : all_roles) {
        RoleState& s = roles_[role];
        if (result.asked[role]) s.wants_growth = *result.asked[role] > expected(role).value_or(s.ready);
    }
}

}  // namespace dynaplan::plan
