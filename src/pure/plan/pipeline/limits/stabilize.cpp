#include "plan/pipeline/limits/stabilize.hpp"

#include <utility>

#include "backtest/candidates.hpp"

namespace dynaplan::plan::pipeline {

namespace {

constexpr double readings_per_window = 2.5;  // intervals; any such time holds 2 whole readings
constexpr Seconds minute{60.0};

// The count that is safe to scale down to now. Without evidence it is the current count.
Replicas enough_now(const Facts& facts, double doubt, std::optional<Replicas> without_spare,
                    const PlannerConfig& config) {
    const Demand& demand = facts.demand;
    const RoleTick& tick = facts.tick;
    const Replicas floor = demand.traffic.floor.value_or(Replicas{0});
    if (!demand.measured)
        return demand.traffic.idle || (demand.traffic.floor && demand.traffic.arrivals)
                   ? floor
                   : facts.kept_unmeasured();
    // The default sensitivity leaves the usual gap to the scale-up threshold. 100 leaves none; less widens
    // it.
    const auto usual = static_cast<double>(PlannerConfig{}.load_scaling_down_sensitivity);
    const auto sensitivity =
        static_cast<double>(std::max<std::int64_t>(1, config.load_scaling_down_sensitivity));
    const double gap = facts.dead_band() * std::min(1.0, (100.0 - sensitivity) / (100.0 - usual));

    const auto needed = [&](double room) {
        const double load = std::max(demand.forecast_with(doubt) + room, demand.hidden_load) *
                            std::max(1.0, usual / sensitivity);
        return std::max(floor, tick.replicas_for(facts.capacity.engines_for(load)));
    };
    const Replicas with_gap = needed(tick.rules.part(Rule::dead_band, gap));
    // The gap only keeps a replica. It does not make a spare one needed.
    return without_spare ? std::min(with_gap, std::max(needed(0.0), *without_spare)) : with_gap;
}

// The fewest ready replicas that still carry the load when the hits of the others are lost. Behind a queue,
// any hit may be.
template <class EnoughWith>
Replicas enough_for_hits(const Facts& facts, const EnoughWith& enough_with) {
    const CacheNeed& cache = facts.cache;
    const std::int64_t ready = facts.tick.ready.count();
    if (!(cache.saved > 0.0)) return Replicas{0};
    if (cache.queue_stands) return std::min(facts.tick.ready, enough_with(cache.saved));
    const auto is_short = [&](std::int64_t count) {
        const double removed_share = 1.0 - static_cast<double>(count) / static_cast<double>(ready);
        return enough_with(cache.at_risk * removed_share) > Replicas{count};
    };
    std::int64_t count = std::min(ready, enough_with(0.0).count());
    while (count < ready && is_short(count)) ++count;
    return Replicas{count};
}

// Passes may get steeper at any batch that has not been seen, as at the end of a floor.
// A role that is nearly idle as a whole is far from such batches.
double next_load_to_try(const Capacity& capacity, double load) {
    constexpr double step = 0.2;  // of a replica, or of what it has carried while the range is wide
    constexpr double least_step = 0.05;
    const bool is_careful = capacity.is_unsure() && load > step;
    return capacity.carried + (is_careful ? std::max(least_step, step * capacity.carried) : step);
}

Seconds window_of(const Demand& demand, const PlannerConfig& config) {
    constexpr Seconds longest_wait{3600.0};
    if (config.scale_down_window > Seconds{0.0}) return config.scale_down_window;
    if (demand.measured || !demand.traffic.floor) return demand.tuning.window;
    // Without FPMs, readings come minutes apart, and one is not enough.
    return std::max(demand.tuning.window,
                    std::min(longest_wait, readings_per_window * config.throughput_adjustment_interval));
}

}  // namespace

void StabilizeStage::track_changes(const RoleTick& tick) {
    const std::optional<Replicas> before = std::exchange(last_count_, tick.desired());
    if (!before || tick.restraint.ready_unknown) return enough_.add(tick.now, tick.counted_replicas);
    if (tick.desired() < *before) shrank_from_.add(tick.now, *before);
    // Replicas that somebody else has added stay for a window.
    const bool ordered = tick.ready < tick.counted_replicas || tick.restraint.load_growth_blocked;
    if (tick.desired() > *before && ordered && tick.counted_replicas > asked_)
        enough_.add(tick.now, tick.counted_replicas);
}

Stabilized StabilizeStage::run(const Recommendation& recommended, const Facts& facts,
                               std::optional<Replicas> without_spare, const PlannerConfig& config) {
    const StageResult in = recommended.result;
    const RoleTick& tick = facts.tick;
    const Demand& demand = facts.demand;
    const Capacity& capacity = facts.capacity;
    track_changes(tick);
    // A tuning that shortens the window does not bring forward a scale-down whose time has been stated.
    const bool promised = config.scale_down_window <= Seconds{0.0} && tick.now < promised_at_;
    const Seconds window = std::max(window_of(demand, config), promised ? tuned_window_ : Seconds{0.0});
    tuned_window_ = config.scale_down_window > Seconds{0.0} ? Seconds{0.0} : window;
    // Batch work ends before a scale-down, and the rest of its doubt with it.
    const auto enough_with = [&](double doubt) {
        return std::max({enough_now(facts, doubt, without_spare, config), facts.tuned_minimum(),
                         facts.last_need.value_or(Replicas{0})});
    };
    const Replicas enough = enough_with(demand.doubt.likely());
    // Batches that have filled show their load themselves.
    const Replicas needed =
        demand.doubt.filling > 0.0 ? enough_with(demand.doubt.likely() - demand.doubt.filling) : enough;
    const Replicas for_losses = facts.with_loss_reserve(demand.load + facts.dead_band());
    const Replicas for_hits = std::max(facts.cache.with_room, enough_for_hits(facts, [&](double lost) {
                                           return enough_with(demand.doubt.likely() + lost);
                                       }));
    // The window holds only needs. If it held counts, a symptom that recurs would keep any count for good.
    enough_.add(tick.now, std::min(std::max(for_hits > enough ? for_hits : needed, for_losses),
                                   std::max(tick.counted_replicas, in.replicas)));
    // What is ordered for the demand stays for a window. What is ordered for a backlog does not.
    if (in.replicas > tick.counted_replicas)
        enough_.add(tick.now,
                    std::min(in.replicas, tick.replicas_for(capacity.engines_for(recommended.order_load))));
    enough_.forget_before(tick.now - std::max(Seconds{backtest::longest_window_s}, window));
    shrank_from_.forget_before(tick.now - minute);
    asked_ = in.replicas;
    if (in.replicas >= tick.counted_replicas) return {in, window};
    if (config.load_scaling_down_sensitivity == 0)
        return {{tick.counted_replicas, Reason::scale_down_disabled}, window};
    if (demand.traffic.idle)
        return {{in.replicas, Reason::scale}, window};  // policy.idle_windows was the wait
    if (tick.counted_replicas == Replicas{1}) return {{tick.counted_replicas, Reason::no_change}, window};

    StageResult out{std::max(in.replicas, Replicas{1}), in.reason};
    const auto keep = [&](Replicas count, Reason reason) {
        count = std::min(count, tick.counted_replicas);
        if (count > out.replicas) out = {count, reason};
    };
    // Engines that still work off a backlog cannot take over the load of others.
    keep(std::max(enough + tick.replicas_for(static_cast<double>(tick.fleet.backlogged)),
                  tick.fleet.breach ? tick.ready : enough),
         Reason::scale_down_refused_consolidation);
    // The level can take the return of a load for noise. The replicas that it keeps busy stay anyway,
    // unless its clients keep any number busy.
    if (demand.measured && !tick.fleet.in_flight.fixed_concurrency())
        keep(std::min(tick.ready, tick.replicas_for(demand.served)),
             Reason::scale_down_refused_consolidation);
    // Each replica that goes makes the batches larger, which narrows the range of the capacity.
    keep(facts.at_least_capacity(), Reason::capacity_unsure);
    keep(for_hits, Reason::prefix_cache);
    keep(for_losses, Reason::scale_down_refused_consolidation);
    const bool waits = out.replicas < tick.counted_replicas;
    keep(enough_.largest(tick.now - window).value_or(enough), Reason::scale_down_stabilizing);
    const Replicas from = std::max(tick.counted_replicas,
                                   shrank_from_.largest(tick.now - minute).value_or(tick.counted_replicas));
    const auto removable =
        static_cast<std::int64_t>(static_cast<double>(from.count()) * config.scale_down_rate / 100.0);
    Replicas by_rate = from - Replicas{std::max<std::int64_t>(1, removable)};
    by_rate = std::min(by_rate, without_spare.value_or(by_rate));  // spare replicas have had their time
    // A step into loads that no replica has carried gets a minute to show how they do.
    const Replicas tried = tick.replicas_for(demand.load / next_load_to_try(capacity, demand.load));
    Replicas unpaced = out.replicas;
    if (demand.measured && tried > std::max(by_rate, out.replicas)) {
        by_rate = from > tick.counted_replicas ? tick.counted_replicas : std::min(tried, from - Replicas{1});
        unpaced = std::max(unpaced, by_rate);  // these yield to nobody, so they are not spare
    }
    if (tick.ready >= tick.counted_replicas) keep(by_rate, Reason::step_capped);
    if (out.reason == Reason::scale_down_refused_consolidation && out.replicas > in.replicas)
        return {out, window, std::nullopt, enough};
    const auto lower = unpaced < out.replicas ? std::optional{unpaced} : std::nullopt;
    if (!waits || out.replicas != tick.counted_replicas)
        return {out, window, std::nullopt, std::nullopt, lower};
    TimePoint next = enough_.last_at_least(tick.counted_replicas).value_or(tick.now - window) + window;
    if (by_rate >= tick.counted_replicas)
        next = std::max(next, shrank_from_.last_at_least(from).value_or(tick.now) + minute);
    if (!promised) promised_at_ = next;
    return {out, window, next, std::nullopt, lower};
}

}  // namespace dynaplan::plan::pipeline
