#include "plan/pipeline/measure/pool_speeds.hpp"

#include <algorithm>
#include <cmath>
#include <utility>

#include "plan/pipeline/measure/scales.hpp"
#include "plan/pipeline/measure/work.hpp"

namespace dynaplan::plan::pipeline {

namespace {

constexpr double young_gain = 0.5;             // of an interval, until the speed is known
constexpr double changed_model_factor = 1.25;  // refits change the time of one pass by less
constexpr double max_slowdown = 100.0;         // bounds what a broken report can do, in both directions
constexpr double routing_requests = 2000.0;    // the memory of the routing; leaves an error of 3%
constexpr double least_routing_requests = 300.0;

bool has_changed(double factor) {
    return factor > 0.0 && std::max(factor, 1.0 / factor) >= changed_model_factor;
}

bool measured(const PoolSpeed& pool) { return pool.seconds > 0.0 && pool.predicted > 0.0; }

}  // namespace

void PoolSpeeds::configure(std::span<const PoolConfig> pools) {
    config_.assign(pools.begin(), pools.end());
    restore(reference_ ? pools_[*reference_].name : std::string{});
}

void PoolSpeeds::restore(const std::string& reference) {
    match_pools(pools_, config_);
    for (PoolSpeed& pool : pools_)
        pool.slowdown = std::clamp(pool.slowdown, 1.0 / max_slowdown, max_slowdown);
    const auto found = std::ranges::find(pools_, reference, &PoolSpeed::name);
    reference_ = found == pools_.end() ? std::nullopt : PoolIndex{found - pools_.begin()};
    any_current_ = std::ranges::any_of(
        pools_, [](const PoolSpeed& pool) { return pool.known() && pool.relearning <= 0.0; });
}

double PoolSpeeds::pace(std::size_t pool) const {
    return following_ == 1.0 ? 1.0 / pools_[pool].slowdown : std::pow(pools_[pool].slowdown, -following_);
}

void PoolSpeeds::close(double elapsed, const model::FleetPassModel& model) {
    learn_speeds();
    age(elapsed, model);
    learn_routing();
    for (PoolSpeed& pool : pools_) {
        pool.running_s = pool.working > 0.0 ? pool.running_s + elapsed : 0.0;
        pool.seconds = pool.predicted = 0.0;
    }
    any_current_ = std::ranges::any_of(
        pools_, [](const PoolSpeed& pool) { return pool.known() && pool.relearning <= 0.0; });
}

void PoolSpeeds::learn_speeds() {
    const auto error = [](const PoolSpeed& pool) { return pool.seconds / (pool.predicted * pool.slowdown); };
    // A pool that comes back with another speed must not teach the model under its old one.
    for (PoolSpeed& pool : pools_) {
        if (measured(pool) && pool.was_absent() && has_changed(error(pool)))
            pool.relearning = PoolSpeed::convincing_intervals;
    }
    const PoolSpeed* anchor = nullptr;
    for (const PoolSpeed& pool : pools_) {
        if (measured(pool) && (pool.current() || !any_current_) &&
            (anchor == nullptr || pool.intervals > anchor->intervals))
            anchor = &pool;
    }
    const double common = anchor != nullptr ? error(*anchor) : 1.0;
    for (PoolSpeed& pool : pools_) {
        if (!measured(pool)) continue;
        if (std::exchange(pool.idle_s, 0.0) > pool.wait_s) {
            pool.relearning = PoolSpeed::convincing_intervals;
            pool.wait_s = PoolSpeed::probe_wait.after(pool.wait_s);
        }
        const double gain =
            pool.current() ? 1.0 / std::min(PoolSpeed::settled_intervals, pool.intervals) : young_gain;
        const double factor = error(pool) / common;
        if (std::isfinite(factor))
            pool.slowdown =
                std::clamp(pool.slowdown * std::pow(factor, gain), 1.0 / max_slowdown, max_slowdown);
        pool.intervals += 1.0;
        pool.relearning = std::max(0.0, pool.relearning - 1.0);
        if (pool.current() && !(pool.least_slowdown > 0.0 && pool.least_slowdown < pool.slowdown))
            pool.least_slowdown = pool.slowdown;
    }
}

void PoolSpeeds::age(double elapsed, const model::FleetPassModel& model) {
    if (std::ranges::none_of(pools_, measured)) return;
    for (PoolSpeed& pool : pools_) {
        if (pool.running_s > PoolSpeed::probe_wait.first_s) pool.wait_s = PoolSpeed::probe_wait.first_s;
        if (!measured(pool) && pool.known()) pool.idle_s += elapsed;
        const double modelled = model.predict(std::nullopt, pool.pass);
        if (measured(pool)) pool.modelled_s = modelled;
        // The running pools have become slower or faster, and the model with them.
        const double change = ratio(modelled, pool.modelled_s, 1.0);
        if (!has_changed(change)) continue;
        pool.slowdown = std::clamp(pool.slowdown / change, 1.0 / max_slowdown, max_slowdown);
        pool.least_slowdown /= change;
        pool.modelled_s = modelled;
    }
}

void PoolSpeeds::learn_routing() {
    const PoolSpeed* fast = nullptr;
    const PoolSpeed* slow = nullptr;
    for (const PoolSpeed& pool : pools_) {
        if (!pool.known() || pool.working <= 0.0 || pool.seconds <= 0.0) continue;
        if (fast == nullptr || pool.slowdown < fast->slowdown) fast = &pool;
        if (slow == nullptr || pool.slowdown > slow->slowdown) slow = &pool;
    }
    if (fast == nullptr || slow->slowdown < distinct_pace_factor * fast->slowdown) return;
    // The sums may come from another pair of pools.
    const double spread = slow->slowdown / fast->slowdown;
    if (spread_ >= 1.0) fast_requests_ *= std::pow(spread / spread_, following_);
    spread_ = spread;
    const double weight = std::min(fast->working, slow->working);
    const double slow_requests = weight * slow->arrivals / slow->working;
    const double kept = std::exp(-slow_requests / routing_requests);
    fast_requests_ = kept * fast_requests_ + weight * fast->arrivals / fast->working;
    slow_requests_ = kept * slow_requests_ + slow_requests;
    if (slow_requests_ < least_routing_requests || fast_requests_ <= 0.0) return;
    following_ = std::clamp(std::log(fast_requests_ / slow_requests_) / std::log(spread), 0.0, 1.0);
}

}  // namespace dynaplan::plan::pipeline
