#include "model/speed_watch.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <numeric>

namespace dynaplan::model {

namespace {

constexpr double least_change = 0.05;      // of the pass time; the level of real engines wanders by less
constexpr double least_follow_up = 0.015;  // the same after a change
constexpr double same_load = 0.1;          // of the size or the rate; a fit is right within this range

// The mean of the middle half, which stalls do not move.
template <class Value>
double typical_of(std::span<const PassSample> samples, const Value& value_of) {
    std::array<double, 64> values{};
    const std::size_t count = std::min(values.size(), samples.size());
    for (std::size_t i = 0; i < count; ++i) values[i] = value_of(samples[i * samples.size() / count]);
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

double SpeedWatch::follow(PassStore& store, const PassFit& fit) {
    const std::span<const PassSample> newest = store.newest();
    if (!fit.ready() || !std::ranges::all_of(newest, [](const PassSample& s) { return s.seconds > 0.0; }))
        return 1.0;
    // A slower engine decodes as many tokens per second as before, in larger passes. Prefill passes keep
    // their size.
    const double rate = typical_of(newest, [](const PassSample& s) { return s.shape.batch / s.seconds; });
    const auto is_same = [](double now, double before) {
        return std::abs(now - before) < same_load * before;
    };
    if (!reference_.ready() ||
        !(rate_ > 0.0 ? is_same(rate, rate_) : is_same(size_by(reference_, newest), size_))) {
        *this = {};
        reference_ = fit;
        slowdown_ = slowdown_by(fit, newest);
        size_ = size_by(fit, newest);
        rate_ = rate;
        return 1.0;
    }
    const double slowdown = slowdown_by(reference_, newest);
    const double change = slowdown / slowdown_;
    if (!(std::abs(change - 1.0) >= (changed_ ? least_follow_up : least_change))) return 1.0;
    // A sample that already shows the new speed stays.
    store.rescale([&](const PassSample& s) {
        return std::clamp(slowdown * reference_(s.shape) / s.seconds, std::min(1.0, change),
                          std::max(1.0, change));
    });
    slowdown_ = slowdown;
    changed_ = true;
    return change;
}

}  // namespace dynaplan::model
