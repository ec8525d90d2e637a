// A model that loses most of its replicas to a deletion, a reset or a pin cannot measure its load any more.
// Each role then claims what its last load needed, until those replicas serve. All roles do, because one
// that is gone leaves the other idle.
#include "plan/pipeline/pipeline.hpp"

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

}  // namespace

// The requests per second that arrive by a source in front of the engines.
std::optional<double> Pipeline::counted_rps(const Measurement& entry, const Work& work,
                                            const TickInput& in) const {
    std::optional<double> rps = traffic_.counted_rps();
    if (evidence_.rejected_rps() && !evidence_.rejected_at_engines()) {
        const double served = entry.demand.measured ? ratio(entry.demand.load, entry.tick.request_load) : 0.0;
        const double unserved = ratio(work.rejected + std::max(0.0, work.held_back), work.elapsed);
        rps = std::max(rps.value_or(0.0), served + unserved);
    }
    // Some sources see that requests find no replica, and cannot count them.
    return rps == 0.0 && requested(in) ? std::nullopt : rps;
}

void Pipeline::follow_absence(const PerRole<Measurement>& measured, const PerRole<Work>& work,
                              const TickInput& in) {
    Absence& absence = *absence_;
    const Measurement& entry = measured[roles_.front()];
    const double elapsed = work[roles_.front()].elapsed;
    // Until new replicas are measured, nothing shows the requests that they serve.
    if (entry.tick.ready > Replicas{0} && !entry.demand.measured) return;
    const std::optional<double> rps = counted_rps(entry, work[roles_.front()], in);
    const double kept = rps ? retained(elapsed, outcome_window_s, (in.now - absence.since).count()) : 0.0;
    absence.requests = kept * absence.requests + rps.value_or(0.0) * elapsed;
    absence.requests_s = kept * absence.requests_s + (rps ? elapsed : 0.0);

    const bool uncounted_quiet = evidence_.can_wake() == true && !requested(in) && !entry.demand.measured;
    absence.quiet_s = (rps ? *rps <= 0.0 : uncounted_quiet) ? absence.quiet_s + elapsed : 0.0;
    const bool roomy = std::ranges::all_of(
        roles_, [&](Role role) { return measured[role].has_room() && serving(measured[role].tick) > 0.0; });
    absence.roomy_s = roomy ? absence.roomy_s + elapsed : std::max(0.0, absence.roomy_s - elapsed);
}

// What the last load needed, unless a source counts less.
Replicas Pipeline::last_need(const Measurement& c) const {
    double engines = state(c.tick.role).demand.last_load().need(c.tick.now);
    if (absence_->requests_s > 0.0 && c.tick.request_load > 0.0) {
        const double load = absence_->requests / absence_->requests_s * c.tick.request_load;
        engines = std::min(engines, c.capacity.engines_for(counted_factor * load));
    }
    return c.tick.replicas_for(engines);
}

// It ends when the claimed replicas serve, or when the last load is known to be gone.
void Pipeline::end_absence(const PerRole<Measurement>& measured) {
    const RoleTick& tick = measured[roles_.front()].tick;
    const auto all = [&](const auto& test) {
        return std::ranges::all_of(roles_, [&](Role role) { return test(measured[role]); });
    };
    const bool served =
        tick.now - absence_->since >= Seconds{outcome_window_s} && all([&](const Measurement& c) {
            return c.demand.measured && !c.demand.filling &&
                   serving(c.tick) >= std::max(c.tick.ranks, engines_of(last_need(c), c.tick));
        });
    const bool gone = absence_->quiet_s >= idle_time(config_).count() ||
                      absence_->roomy_s >= patience_startups * tick.startup.count() + level_window_s ||
                      all([&](const Measurement& c) {
                          return state(c.tick.role).demand.last_load().need(tick.now) <= 0.0;
                      });
    if (!served && !gone) return;
    for (const Role role : roles_) {
        LastLoad& last = state(role).demand.last_load();
        last.lower(gone ? 0.0 : engines_of(last_need(measured[role]), measured[role].tick));
        last.renew(tick.now);
    }
    absence_.reset();
}

PerRole<std::optional<Replicas>> Pipeline::follow_last_load(const PerRole<Measurement>& measured,
                                                            const std::optional<PerRole<Work>>& work,
                                                            const TickInput& in) {
    const auto any = [&](const auto& test) {
        return std::ranges::any_of(roles_, [&](Role role) { return test(measured[role]); });
    };
    if (!config_.enable_load_scaling || !Rules{config_.rules_left_out}.has(Rule::last_load)) {
        absence_.reset();
        return {};
    }
    if (any([](const Measurement& c) { return c.tick.restraint.ready_unknown; })) return {};

    const auto last_of = [&](const Measurement& c) -> LastLoad& {
        return state(c.tick.role).demand.last_load();
    };
    if (!absence_ && any([&](const Measurement& c) { return has_lost_replicas(c, last_of(c)); })) {
        absence_.emplace().since = in.now;
        // The scheduler may have another count by now, and only a new decision reaches it.
        for (const Role role : roles_) {
            const RoleTick& tick = measured[role].tick;
            if (has_left_uncounted(tick, last_of(measured[role])))
                absence_->restated[role] = tick.desired() + Replicas{1};
        }
    }
    if (absence_ && work) follow_absence(measured, *work, in);
    if (absence_) end_absence(measured);

    // While one role must stay away, the other has nothing to get ready for.
    const bool kept_away = any([&](const Measurement& c) {
        return c.tick.restraint.closed == Reason::workload_missing ||
               config_.maximum(c.tick.role) == Replicas{0};
    });
    PerRole<std::optional<Replicas>> needs;
    for (const Role role : roles_) {
        const Measurement& c = measured[role];
        if (!absence_ && c.demand.measured)
            last_of(c).measure(in.now, c.capacity.engines_for(c.demand.load + c.demand.margin),
                               serving(c.tick), engines_of(step_range(c.tick.ready, config_).second, c.tick));
        if (!absence_ || kept_away || last_need(c) == Replicas{0}) continue;
        Replicas need = last_need(c);
        if (!c.demand.measured &&
            engines_of(c.tick.desired(), c.tick) >= close_share * engines_of(need, c.tick))
            need = std::min(need, c.tick.desired());
        if (is_uncounted(c.tick)) need = std::max(need, absence_->restated[role]);
        // Where nothing runs, more replicas would fail like those that are desired already.
        needs[role] = c.demand.measured ? need : std::max(Replicas{0}, need - c.tick.unavailable);
    }
    return needs;
}

}  // namespace dynaplan::plan::pipeline
