#include "plan/pipeline/facts/unheard_step.hpp"

#include <algorithm>

#include "plan/pipeline/measure/guess.hpp"

namespace dynaplan::plan::pipeline {

namespace {

constexpr Seconds lasting_silence{10.0};  // a planner that was stalled has heard its engines again by then
constexpr Seconds latest_page{300.0};     // of a new replica, if any comes

}  // namespace

Replicas UnheardStep::wish(const Measurement& m) const {
    const RoleTick& tick = m.tick;
    const auto needed = [&m](double load) { return m.tick.replicas_for(m.capacity.engines_for(load)); };
    if (silent_since_ && m.demand.busy && tick.now - *silent_since_ >= lasting_silence) {
        // Bounded by what was measured, so that the steps of several outages do not add up.
        const Replicas last = needed(m.demand.last_heard);
        return std::min(tick.replicas_for((1.0 + blind_step_share) * tick.ready_engines()),
                        most_on_a_guess(last));
    }
    if (!(m.demand.doubt.implied > 0.0)) return Replicas{0};
    // The silent replicas may also serve nothing, and then each needs one in its place.
    const Replicas silent =
        tick.ready - tick.replicas_for(static_cast<double>(tick.fleet.engines) * tick.engine_weight);
    return std::min({needed(m.demand.forecast_with(m.demand.doubt.implied)),
                     needed(m.demand.forecast) + std::max(silent, Replicas{0}), most_on_a_guess(tick.ready)});
}

UnheardNeed UnheardStep::follow(Step& step, const Measurement& m) {
    const RoleTick& tick = m.tick;
    if (tick.ready <= step.from && !step.ready_at) step.to = std::max(step.to, wish(m));
    if (tick.ready >= std::min(step.to, tick.counted_replicas) && !step.ready_at) step.ready_at = tick.now;
    if (m.demand.measured) step.lowest_load = std::min(step.lowest_load, m.demand.load);
    if (!step.ready_at) return {step.to};
    const Seconds waited = tick.now - *step.ready_at;
    if (silent_since_ && tick.fleet.engines <= step.heard && *silent_since_ < *step.ready_at) {
        const bool in_vain = waited >= latest_page && step.heard == 0 && tick.desired() <= step.to;
        if (in_vain) return {.enough = step.from};
    }
    if (waited < Seconds{settling_time_s}) return {std::min(step.to, tick.counted_replicas)};
    if (tick.fleet.engines > step.heard || m.demand.load > clear_change_factor * step.lowest_load)
        step_.reset();
    return {};
}

UnheardNeed UnheardStep::run(const Measurement& m, bool scraped) {
    const RoleTick& tick = m.tick;
    const bool silent = scraped && tick.fleet.engines == 0 && tick.fleet.silent > 0;
    silent_since_ = silent ? std::optional{silent_since_.value_or(tick.now)} : std::nullopt;
    const bool all_heard = m.demand.measured && !(m.demand.doubt.unheard > 0.0);
    // A step that nobody has carried out is asked for again.
    if (all_heard || (step_ && !step_->ready_at && tick.desired() <= step_->from)) step_.reset();
    if (step_) return follow(*step_, m);
    const Replicas count = wish(m);
    if (count <= tick.counted_replicas) return {};
    step_ = {tick.desired(), count, tick.fleet.engines, m.demand.load};
    return {count};
}

}  // namespace dynaplan::plan::pipeline
