#include "plan/pipeline/reserves/prefix_cache.hpp"

#include <utility>

#include "plan/pipeline/measure/guess.hpp"
#include "plan/pipeline/measure/scales.hpp"

namespace dynaplan::plan::pipeline {

namespace {

constexpr double least_computed_share = 0.02;  // bounds what the hits can be worth
constexpr double step_fails_within_s = 600.0;  // caches have turned over by then
constexpr double collapse_s = 45.0;            // a cluster of new sessions passes sooner
constexpr double fallen_factor = 1.3;          // on the computed share; it varies less by chance
constexpr double telling_share = 0.1;          // of the replicas; a smaller step is half hidden by noise
constexpr double doubt_s = 2.0 * 3600.0;       // in which an untested risk fades
// After a collapse. Each test of fewer replicas can cost some startup times of misses.
constexpr DoublingWait test_wait{.first_s = 2.0 * 3600.0, .longest_s = day_s};

double saved_load(const Cost& cost, const Demand& demand) {
    if (!demand.measured || !cost.known || cost.kind == EngineKind::decode) return 0.0;
    const double prompt_share =
        cost.kind == EngineKind::prefill
            ? 1.0
            : std::min(1.0, ratio(cost.prompt_tokens * cost.per_token, cost.per_request));
    return demand.load * prompt_share * (1.0 / std::max(least_computed_share, cost.computed_share) - 1.0);
}

}  // namespace

// The first moments after a scale-down show how many hits it has lost.
void PrefixCacheWatch::follow_step(const Work& work, const Cost& cost, const RoleTick& tick) {
    const Replicas before = std::exchange(ready_, tick.ready);
    const bool growing = tick.ready < tick.desired() || (tick.ready > before && before > Replicas{0});
    warming_s_ = growing ? step_fails_within_s : std::max(0.0, warming_s_ - work.elapsed);
    if (tick.ready < before) {
        const double left =
            ratio(static_cast<double>(tick.ready.count()), static_cast<double>(before.count()));
        step_ = CacheStep{.from = before,
                          .removed_share = 1.0 - left,
                          .hit_rate = 1.0 - cost.computed_share,
                          .ordered = !growing};
    }
    if (!step_) return;
    CacheStep& step = *step_;
    const bool measuring = step.seconds < swing_window_s;
    step.seconds += work.elapsed;
    if (measuring) step.work.add(work);
    if (measuring && step.seconds >= swing_window_s && step.work.cached_among > 0.0 && step.hit_rate > 0.0) {
        const double cached = ratio(step.work.cached, step.work.cached_among);
        const double hit_rate = ratio(cached, cached + ratio(step.work.tokens, step.work.requests));
        const double lost = (1.0 - hit_rate / step.hit_rate) / step.removed_share;
        const double weight = 1.0 / (1.0 + std::pow(telling_share / step.removed_share, 2.0));
        risk_ = std::clamp(std::lerp(risk_, lost, weight), 0.0, 1.0);
    }
    if (step.seconds > step_fails_within_s) step_.reset();
}

void PrefixCacheWatch::note_collapse(double bare_load, Replicas for_bare_load, const RoleTick& tick) {
    const Replicas enough = step_ && step_->ordered ? step_->from : tick.ready + Replicas{1};
    collapse_ =
        CacheCollapse{.enough = enough,
                      .load = bare_load,
                      .rescue = std::min(for_bare_load, std::max(enough, most_on_a_guess(tick.ready))),
                      .wait_s = test_wait.after(collapse_ ? collapse_->wait_s : 0.0)};
    risk_ = 1.0;
}

Replicas PrefixCacheWatch::remembered(double bare_load) const {
    if (!collapse_ || collapse_->age_s > collapse_->wait_s) return Replicas{0};
    const double share = std::min(1.0, ratio(bare_load, collapse_->load));
    return Replicas{std::llround(std::ceil(share * static_cast<double>(collapse_->enough.count())))};
}

CacheNeed PrefixCacheWatch::run(const Work& work, const Cost& cost, const Demand& demand,
                                const Capacity& capacity, const RoleTick& tick) {
    const double saved = tick.rules.part(Rule::prefix_cache, saved_load(cost, demand));
    follow_step(work, cost, tick);
    if (!(saved > 0.0)) return {};
    const double bare_load = demand.load + saved;
    const Replicas for_bare_load = tick.replicas_for(capacity.engines_for(bare_load));
    const bool queue_stands = tick.fleet.hot || tick.fleet.backlogged > 0;
    const bool fallen = cost.computed_share > fallen_factor * calm_computed_;
    failing_s_ =
        std::clamp(failing_s_ + (queue_stands && fallen ? work.elapsed : -work.elapsed), 0.0, collapse_s);
    // After a loss or a start, cold caches lower the hit rate at any count.
    const bool count_is_cause = (step_ && step_->ordered) || warming_s_ <= 0.0;
    if (!queue_stands) {
        calm_s_ = std::min(calm_s_ + work.elapsed, usual_window_s);
        calm_computed_ += (cost.computed_share - calm_computed_) * ratio(work.elapsed, calm_s_);
        if (collapse_ && !fallen) collapse_->rescue = Replicas{0};
    } else if (failing_s_ >= collapse_s && count_is_cause && for_bare_load > tick.ready &&
               (!collapse_ || collapse_->rescue == Replicas{0})) {
        note_collapse(bare_load, for_bare_load, tick);
    }
    // A test that has passed for as long as the wait ends the memory.
    if (collapse_ && (collapse_->age_s += work.elapsed) > 2.0 * collapse_->wait_s) collapse_.reset();
    const auto wanted = [&](double load) {
        return std::min(std::max(remembered(load), collapse_ ? collapse_->rescue : Replicas{0}),
                        tick.replicas_for(capacity.engines_for(load)));
    };
    return {saved, risk_ * saved, queue_stands, wanted(bare_load), wanted(same_load_factor * bare_load)};
}

void PrefixCacheWatch::hold(double seconds) { risk_ *= std::exp(-seconds / doubt_s); }

// The ready count changes with the unit, and that is no step.
void PrefixCacheWatch::change_unit(double capacity) {
    ready_ = Replicas{0};
    step_.reset();
    if (!collapse_) return;
    for (Replicas* count : {&collapse_->enough, &collapse_->rescue})
        *count = Replicas{std::llround(
            std::ceil(std::min(ratio(static_cast<double>(count->count()), capacity), most_replicas)))};
}

void PrefixCacheWatch::scale(double factor) {
    if (collapse_) collapse_->load *= factor;
}

}  // namespace dynaplan::plan::pipeline
