#include "model/speed_watch.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <numeric>

namespace dynaplan::model {

namespace {

constexpr double check_interval_s = 60.0;
constexpr double lasting_s = 600.0;        // real engines differ from their fit by 15% for seconds at a time
constexpr double least_change = 0.05;      // of the pass time
constexpr double least_follow_up = 0.015;  // the same after a change
constexpr double same_load = 0.1;          // of the size or the rate

// The mean of the middle half, which stalls do not move. 1 without a sample.
template <class Value>
double typical_of(std::span<const PassSample> slots, const Value& value_of) {
    std::array<double, 64> values{};
    const std::size_t tried = std::min(values.size(), slots.size());
    std::size_t count = 0;
    for (std::size_t i = 0; i < tried; ++i) {
        const PassSample& sample = slots[i * slots.size() / tried];
        if (sample.seconds > 0.0) values[count++] = value_of(sample);
    }
    if (count == 0) return 1.0;
    const std::span<double> used = std::span{values}.first(count);
    std::ranges::sort(used);
    const std::span<const double> middle = used.subspan(count / 4, count - 2 * (count / 4));
    return std::accumulate(middle.begin(), middle.end(), 0.0) / static_cast<double>(middle.size());
}

double size_by(const PassFit& fit, std::span<const PassSample> samples) {
    return typical_of(samples, [&](const PassSample& s) { return fit(s.shape); });
}

double slowdown_by(const PassFit& fit, std::span<const PassSample> samples) {
    return typical_of(samples, [&](const PassSample& s) { return s.seconds / fit(s.shape); });
}

}  // namespace

bool SpeedWatch::follow(double elapsed_s, PassStore& store, const PassFit& fit) {
    unchecked_s_ += elapsed_s;
    if (unchecked_s_ < check_interval_s) return false;
    unchecked_s_ = 0.0;
    const std::span<const PassSample> newest = store.newest();
    if (!fit.ready() || !std::ranges::all_of(newest, [](const PassSample& s) { return s.seconds > 0.0; }))
        return false;

    // A slower engine decodes as many tokens per second as before, in larger passes. Prefill passes keep
    // their size.
    const double rate = typical_of(newest, [](const PassSample& s) { return s.shape.batch / s.seconds; });
    const auto is_same = [](double now, double before) {
        return std::abs(now - before) < same_load * before;
    };
    const bool comparable = rate_ > 0.0 ? is_same(rate, rate_) : is_same(size_by(reference_, newest), size_);
    other_load_s_ = comparable ? 0.0 : other_load_s_ + check_interval_s;
    // A difference that has begun gets time for the load to return.
    if (!reference_.ready() || other_load_s_ > (differs_s_ > 0.0 ? lasting_s : 0.0)) {
        *this = {};
        reference_ = fit;
        slowdown_ = slowdown_by(fit, newest);
        size_ = size_by(fit, newest);
        rate_ = rate;
        return false;
    }
    if (!comparable) return false;

    const double change = slowdown_by(reference_, newest) / slowdown_;
    const bool differs = std::abs(change - 1.0) >= (changed_ ? least_follow_up : least_change);
    const bool goes_on = differs_s_ > 0.0 && (change > 1.0) == (change_ > 1.0);
    change_ = !goes_on ? change : change > 1.0 ? std::min(change, change_) : std::max(change, change_);
    differs_s_ = differs ? (goes_on ? differs_s_ : 0.0) + check_interval_s : 0.0;
    if (differs_s_ < lasting_s) return false;

    // Samples that already show the new speed stay.
    slowdown_ *= change_;
    store.rescale([&](std::span<const PassSample> group) {
        return std::clamp(slowdown_ / slowdown_by(reference_, group), std::min(1.0, change_),
                          std::max(1.0, change_));
    });
    differs_s_ = 0.0;
    changed_ = true;
    return true;
}

}  // namespace dynaplan::model
