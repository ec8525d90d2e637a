#include "sim/binned_time.hpp"

#include <algorithm>
#include <cmath>
#include <limits>

#include "core/assert.hpp"

namespace dynaplan::sim {

namespace {

constexpr std::size_t min_bin_samples = 5;
constexpr double min_bin_width = 1.1;  // as a ratio of sizes
// A stall exceeds the typical time by both this factor and this many seconds.
constexpr double stall_factor = 3.0;
constexpr double stall_seconds = 0.25;
// Doubling the largest size adds at least this share, so that large batches are never free.
constexpr double min_tail_growth = 0.1;
constexpr double min_seconds = 1e-6;

double median(std::vector<double>& values) {
    const auto middle = values.begin() + static_cast<std::ptrdiff_t>(values.size() / 2);
    std::nth_element(values.begin(), middle, values.end());
    return *middle;
}

}  // namespace

BinnedTime::BinnedTime(std::vector<Sample> samples, Tail tail) {
    DYNAPLAN_ASSERT(!samples.empty());
    std::ranges::stable_sort(samples, {}, [](const Sample& s) { return s.input.size; });
    largest_size_ = samples.back().input.size;
    make_bins(samples);
    fit(samples, tail);
    keep_residuals(samples);
}

void BinnedTime::make_bins(const std::vector<Sample>& samples) {
    const auto size = [&](std::size_t i) { return samples[i].input.size; };
    std::size_t begin = 0;
    const auto close = [&](std::size_t end) {
        bins_.push_back({begin, end, size((begin + end) / 2), 0.0});
        begin = end;
    };
    for (std::size_t i = 1; i + min_bin_samples <= samples.size(); ++i) {
        if (i - begin >= min_bin_samples && size(i) > size(i - 1) && size(i) > min_bin_width * size(begin))
            close(i);
    }
    close(samples.size());
}

// Scans for the context slope with the least absolute error, from 0 to where context explains all the time.
void BinnedTime::fit(const std::vector<Sample>& samples, Tail tail) {
    constexpr int steps = 50;
    std::vector<double> slopes;
    for (const Sample& s : samples) {
        if (s.input.context > 0.0) slopes.push_back(s.seconds / s.input.context);
    }
    const double steepest = slopes.empty() ? 0.0 : median(slopes);
    double best_slope = 0.0;
    double best_error = std::numeric_limits<double>::infinity();
    for (int step = 0; step < steps && steepest > 0.0; ++step) {
        const double along = static_cast<double>(step) / steps;
        context_slope_ = steepest * along * along;  // finer near 0
        fit_curve(samples, tail);
        double error = 0.0;
        for (const Sample& s : samples) error += std::abs(s.seconds - typical(s.input));
        if (error < best_error) {
            best_error = error;
            best_slope = context_slope_;
        }
    }
    context_slope_ = best_slope;
    fit_curve(samples, tail);
}

void BinnedTime::fit_curve(const std::vector<Sample>& samples, Tail tail) {
    std::vector<double> rest;
    for (Bin& bin : bins_) {
        rest.clear();
        for (std::size_t i = bin.begin; i < bin.end; ++i) {
            const Sample& s = samples[i];
            rest.push_back(s.seconds - s.input.offset - context_slope_ * s.input.context);
        }
        bin.seconds = std::max(median(rest), min_seconds);
    }
    make_monotonic();
    const Bin& last = bins_.back();
    tail_slope_ = last.seconds / last.size;
    const double from = std::max(last.size / 4.0, bins_.front().size);
    if (tail == Tail::trend && from < last.size) {
        const double trend = (last.seconds - typical({.size = from})) / (last.size - from);
        tail_slope_ = std::clamp(trend, min_tail_growth * tail_slope_, tail_slope_);
    }
}

// Isotonic regression by pooling adjacent violators, weighted by the number of samples.
void BinnedTime::make_monotonic() {
    std::vector<Bin> pools;
    for (Bin pool : bins_) {
        while (!pools.empty() && pools.back().seconds > pool.seconds) {
            const Bin& left = pools.back();
            const double share =
                static_cast<double>(left.end - left.begin) / static_cast<double>(pool.end - left.begin);
            pool.seconds += share * (left.seconds - pool.seconds);
            pool.begin = left.begin;
            pools.pop_back();
        }
        pools.push_back(pool);
    }
    std::size_t current = 0;
    for (Bin& bin : bins_) {
        if (bin.begin == pools[current].end) ++current;
        bin.seconds = pools[current].seconds;
    }
}

// Stalls are too rare to attribute to a bin, and their length does not depend on the pass.
void BinnedTime::keep_residuals(const std::vector<Sample>& samples) {
    for (const Sample& s : samples) {
        const double expected = typical(s.input);
        const bool stall = s.seconds > std::max(stall_factor * expected, expected + stall_seconds);
        if (stall) stalls_.push_back(s.seconds - expected);
        ratios_.push_back(stall ? 1.0 : s.seconds / expected);
    }
    stall_share_ = static_cast<double>(stalls_.size()) / static_cast<double>(samples.size());
}

std::size_t BinnedTime::bin_above(double size) const {
    return static_cast<std::size_t>(std::ranges::upper_bound(bins_, size, {}, &Bin::size) - bins_.begin());
}

double BinnedTime::at(const Input& input, std::size_t above) const {
    const double linear = input.offset + context_slope_ * input.context;
    if (above == 0) return linear + bins_.front().seconds;
    const Bin& left = bins_[above - 1];
    const double slope = above == bins_.size()
                             ? tail_slope_
                             : (bins_[above].seconds - left.seconds) / (bins_[above].size - left.size);
    return linear + left.seconds + slope * (input.size - left.size);
}

double BinnedTime::draw(const Input& input, Random& random) const {
    const std::size_t above = bin_above(input.size);
    const double expected = at(input, above);
    if (random.chance(stall_share_)) return expected + stalls_[random.bits() % stalls_.size()];
    const bool left =
        above == bins_.size() || (above > 0 && 2.0 * input.size < bins_[above - 1].size + bins_[above].size);
    const Bin& nearest = bins_[left ? above - 1 : above];
    return expected * ratios_[nearest.begin + random.bits() % (nearest.end - nearest.begin)];
}

}  // namespace dynaplan::sim
