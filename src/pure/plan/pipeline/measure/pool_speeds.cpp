#include "plan/pipeline/measure/pool_speeds.hpp"

#include <algorithm>
#include <cmath>

namespace dynaplan::plan::pipeline {

namespace {

constexpr double young_gain = 0.5;             // of an interval, until the speed is known
constexpr double speed_intervals = 60.0;       // the memory of a known speed
constexpr double max_slowdown = 100.0;         // bounds what a broken report can do, in both directions
constexpr double unequal_speed_factor = 1.15;  // closer speeds do not show what the router does
constexpr double routing_requests = 2000.0;    // the memory of the routing; leaves an error of 3%
constexpr double least_routing_requests = 300.0;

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
    any_known_ = std::ranges::any_of(pools_, &PoolSpeed::known);
}

double PoolSpeeds::pace(std::size_t pool) const {
    return following_ == 1.0 ? 1.0 / pools_[pool].slowdown : std::pow(pools_[pool].slowdown, -following_);
}

void PoolSpeeds::close(double elapsed) {
    learn_speeds();
    learn_routing();
    for (PoolSpeed& pool : pools_) {
        pool.running_s = pool.working > 0.0 ? pool.running_s + elapsed : 0.0;
        pool.seconds = pool.predicted = 0.0;
    }
    any_known_ = std::ranges::any_of(pools_, &PoolSpeed::known);
}

void PoolSpeeds::learn_speeds() {
    const auto measured = [](const PoolSpeed& pool) { return pool.seconds > 0.0 && pool.predicted > 0.0; };
    const auto error = [](const PoolSpeed& pool) { return pool.seconds / (pool.predicted * pool.slowdown); };
    const PoolSpeed* anchor = nullptr;
    for (const PoolSpeed& pool : pools_) {
        if (measured(pool) && (pool.known() || !any_known_) &&
            (anchor == nullptr || pool.intervals > anchor->intervals))
            anchor = &pool;
    }
    const double common = anchor != nullptr ? error(*anchor) : 1.0;
    for (PoolSpeed& pool : pools_) {
        if (!measured(pool)) continue;
        const double gain = pool.known() ? 1.0 / std::min(speed_intervals, pool.intervals) : young_gain;
        const double factor = error(pool) / common;
        if (std::isfinite(factor))
            pool.slowdown =
                std::clamp(pool.slowdown * std::pow(factor, gain), 1.0 / max_slowdown, max_slowdown);
        pool.intervals += 1.0;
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
    if (fast == nullptr || slow->slowdown < unequal_speed_factor * fast->slowdown) return;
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
