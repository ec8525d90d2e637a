#include "plan/pipeline/facts/absence_watch.hpp"

namespace dynaplan::plan::pipeline {

namespace {

constexpr double patience_startups = 2.0;  // clients that have backed off return once they are served
constexpr double close_share = 0.9;        // of the last need; such a count stays until the load is measured
constexpr double counted_factor = 1.1;     // on a source's count, for the margin that the last need had

double engines_of(Replicas count, const RoleTick& tick) {
    return static_cast<double>(count.count()) * tick.ranks;
}

// In engines. Replicas above the desired count only drain.
double serving(const RoleTick& tick, double unheard = 0.0) {
    const double engines = engines_of(tick.ready + tick.stuck, tick) + unheard;
    return tick.expected ? std::min(engines, engines_of(tick.desired(), tick)) : engines;
}

// No replica is ready, and the role has no inventory.
bool is_uncounted(const RoleTick& tick) { return tick.restraint.minimum_at_least.has_value(); }

// Where the remaining replicas have room, the others may have been removed because the load had fallen.
bool has_lost_replicas(const Measurement& c, const LastLoad& last) {
    const RoleTick& tick = c.tick;
    if (serving(tick) <= 0.0) return last.lost_most(tick.now, 0.0);
    const double engines = serving(tick, static_cast<double>(tick.fleet.silent));
    return last.lost_most(tick.now, engines) &&
           (c.demand.overloaded || last.just_needed_more(tick.now, engines));
}

// The engines have just left, as opposed to falling silent, and no inventory says whether they will return.
bool has_left_uncounted(const RoleTick& tick, const LastLoad& last) {
    return is_uncounted(tick) && last.just_needed_more(tick.now, 0.0) &&
           last.lost_most(tick.now, static_cast<double>(tick.fleet.silent));
}

// The requests per second that arrive by a source in front of the engines.
std::optional<double> counted_rps(const Measurement& entry, const Work& work, const AbsenceInput& in) {
    std::optional<double> rps = in.traffic_rps;
    if (in.evidence.rejected_rps() && !in.evidence.rejected_at_engines()) {
        const double served = entry.demand.measured ? ratio(entry.demand.load, entry.tick.request_load) : 0.0;
        const double unserved = ratio(work.rejected + std::max(0.0, work.held_back), work.elapsed);
        rps = std::max(rps.value_or(0.0), served + unserved);
    }
    // Some sources see that requests find no replica, and cannot count them.
    return rps == 0.0 && in.requested ? std::nullopt : rps;
}

void follow_absence(Absence& absence, const PerRole<Work>& work, const AbsenceInput& in) {
    const PerRole<Measurement>& measured = in.measured;
    const std::span<const Role> roles = roles_in(in.config.mode);
    const Measurement& entry = measured[roles.front()];
    const double elapsed = work[roles.front()].elapsed;
    // Until new replicas are measured, nothing shows the requests that they serve.
    if (entry.tick.ready > Replicas{0} && !entry.demand.measured) return;
    const std::optional<double> rps = counted_rps(entry, work[roles.front()], in);
    const double kept =
        rps ? retained(elapsed, outcome_window_s, (entry.tick.now - absence.since).count()) : 0.0;
    absence.requests = kept * absence.requests + rps.value_or(0.0) * elapsed;
    absence.requests_s = kept * absence.requests_s + (rps ? elapsed : 0.0);

    const bool uncounted_quiet = in.evidence.can_wake() == true && !in.requested && !entry.demand.measured;
    absence.quiet_s = (rps ? *rps <= 0.0 : uncounted_quiet) ? absence.quiet_s + elapsed : 0.0;
    const bool roomy = std::ranges::all_of(
        roles, [&](Role role) { return measured[role].has_room() && serving(measured[role].tick) > 0.0; });
    absence.roomy_s = roomy ? absence.roomy_s + elapsed : std::max(0.0, absence.roomy_s - elapsed);
}

// What the last load needed, unless a source counts less.
Replicas last_need(const Measurement& c, const Absence& absence, const AbsenceInput& in) {
    double engines = in.last_loads[c.tick.role]->need(c.tick.now);
    if (absence.requests_s > 0.0 && c.tick.request_load > 0.0) {
        const double load = absence.requests / absence.requests_s * c.tick.request_load;
        engines = std::min(engines, c.capacity.engines_for(counted_factor * load));
    }
    return c.tick.replicas_for(engines);
}

// It ends when the claimed replicas serve, or when the last load is known to be gone. Returns whether it has.
bool end_absence(const Absence& absence, const AbsenceInput& in) {
    const PerRole<Measurement>& measured = in.measured;
    const std::span<const Role> roles = roles_in(in.config.mode);
    const RoleTick& tick = measured[roles.front()].tick;
    const auto all = [&](const auto& test) {
        return std::ranges::all_of(roles, [&](Role role) { return test(measured[role]); });
    };
    const bool served =
        tick.now - absence.since >= Seconds{outcome_window_s} && all([&](const Measurement& c) {
            return c.demand.measured && !c.demand.filling &&
                   serving(c.tick) >= std::max(c.tick.ranks, engines_of(last_need(c, absence, in), c.tick));
        });
    const bool gone =
        absence.quiet_s >= idle_time(in.config).count() ||
        absence.roomy_s >= patience_startups * tick.startup.count() + level_window_s ||
        all([&](const Measurement& c) { return in.last_loads[c.tick.role]->need(tick.now) <= 0.0; });
    if (!served && !gone) return false;
    for (const Role role : roles) {
        LastLoad& last = *in.last_loads[role];
        last.lower(gone ? 0.0 : engines_of(last_need(measured[role], absence, in), measured[role].tick));
        last.renew(tick.now);
    }
    return true;
}

}  // namespace

PerRole<std::optional<Replicas>> AbsenceWatch::run(const AbsenceInput& in) {
    const PerRole<Measurement>& measured = in.measured;
    const std::span<const Role> roles = roles_in(in.config.mode);
    const TimePoint now = measured[roles.front()].tick.now;
    const auto any = [&](const auto& test) {
        return std::ranges::any_of(roles, [&](Role role) { return test(measured[role]); });
    };
    if (!in.config.enable_load_scaling || !Rules{in.config.rules_left_out}.has(Rule::last_load)) {
        absence.reset();
        return {};
    }
    if (any([](const Measurement& c) { return c.tick.restraint.ready_unknown; })) return {};

    const auto last_of = [&](const Measurement& c) -> LastLoad& { return *in.last_loads[c.tick.role]; };
    if (!absence && any([&](const Measurement& c) { return has_lost_replicas(c, last_of(c)); })) {
        absence.emplace().since = now;
        // The scheduler may have another count by now, and only a new decision reaches it.
        for (const Role role : roles) {
            const RoleTick& tick = measured[role].tick;
            if (has_left_uncounted(tick, last_of(measured[role])))
                absence->restated[role] = tick.desired() + Replicas{1};
        }
    }
    if (absence && in.work) follow_absence(*absence, *in.work, in);
    if (absence && end_absence(*absence, in)) absence.reset();

    // While one role must stay away, the other has nothing to get ready for.
    const bool kept_away = any([&](const Measurement& c) {
        return c.tick.restraint.closed == Reason::workload_missing ||
               in.config.maximum(c.tick.role) == Replicas{0};
    });
    PerRole<std::optional<Replicas>> needs;
    for (const Role role : roles) {
        const Measurement& c = measured[role];
        if (!absence && c.demand.measured)
            last_of(c).measure(now, c.capacity.engines_for(c.demand.load + c.demand.margin), serving(c.tick),
                               engines_of(step_range(c.tick.ready, in.config).second, c.tick));
        if (!absence || kept_away || last_need(c, *absence, in) == Replicas{0}) continue;
        Replicas need = last_need(c, *absence, in);
        if (!c.demand.measured &&
            engines_of(c.tick.desired(), c.tick) >= close_share * engines_of(need, c.tick))
            need = std::min(need, c.tick.desired());
        if (is_uncounted(c.tick)) need = std::max(need, absence->restated[role]);
        // Where nothing runs, more replicas would fail like those that are desired already.
        needs[role] = c.demand.measured ? need : std::max(Replicas{0}, need - c.tick.unavailable);
    }
    return needs;
}

}  // namespace dynaplan::plan::pipeline
