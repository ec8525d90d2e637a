// Frontends use buckets that double in width, so linear interpolation can be wrong by half of the requests.
// The sum and the neighboring buckets say more. Within each bucket, latency is taken to follow the log-normal
// distribution that fits the counts best, tilted by exp(slope * latency) until it reproduces the sum.
#include "plan/pipeline/measure/histogram.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <numbers>
#include <numeric>
#include <utility>

#include "plan/pipeline/measure/work.hpp"

namespace dynaplan::plan::pipeline {

namespace {

constexpr std::size_t cells = 24;  // per bucket
constexpr double tiny = 1e-9;
constexpr std::array log_deviations{0.05, 0.07, 0.1, 0.14, 0.2, 0.28, 0.4, 0.56, 0.8, 1.1, 1.6};

struct Bucket {
    double low = 0.0;
    double width = 0.0;
    double count = 0.0;
    std::array<double, cells> log_density{};
    std::array<double, cells> share{};
    double mean = 0.0;
    double variance = 0.0;

    [[nodiscard]] double at(std::size_t cell) const {
        return low + width * (static_cast<double>(cell) + 0.5) / cells;
    }
    void tilt(double slope) {
        for (std::size_t i = 0; i < cells; ++i) share[i] = log_density[i] + slope * at(i);
        const double top = std::ranges::max(share);
        double sum = 0.0;
        for (double& s : share) sum += s = std::exp(s - top);
        mean = variance = 0.0;
        for (std::size_t i = 0; i < cells; ++i) mean += (share[i] /= sum) * at(i);
        for (std::size_t i = 0; i < cells; ++i) variance += share[i] * (at(i) - mean) * (at(i) - mean);
    }
};

void fit_log_normal(std::vector<Bucket>& buckets, double mean) {
    const auto deviate = [mean](double x, double sigma) {
        return std::log((x + tiny) / (mean + tiny)) / sigma + sigma / 2.0;
    };
    const double sigma = std::ranges::max(log_deviations, {}, [&](double s) {
        const auto above = [&](double x) { return std::erfc(deviate(x, s) / std::numbers::sqrt2) / 2.0; };
        double likelihood = 0.0;
        for (const Bucket& b : buckets)
            likelihood += b.count * std::log(above(b.low) - above(b.low + b.width) + tiny);
        return likelihood;
    });
    for (Bucket& b : buckets) {
        for (std::size_t i = 0; i < cells; ++i)
            b.log_density[i] = -std::pow(deviate(b.at(i), sigma), 2.0) / 2.0 - std::log(b.at(i) + tiny);
    }
}

double share_above(std::vector<Bucket>& buckets, const Bucket& own, double sum, double target) {
    if (!(own.low + own.width > target)) return 0.0;
    constexpr double steepest = 400.0;  // per bucket width; puts everything into one cell
    constexpr int halvings = 20;
    double low = -steepest / own.width;
    double high = -low;
    double variance = 0.0;
    for (int i = 0; i < halvings; ++i) {
        const double slope = (low + high) / 2.0;
        double tilted = variance = 0.0;
        for (Bucket& b : buckets) {
            b.tilt(slope);
            tilted += b.count * b.mean;
            variance += b.count * b.variance;
        }
        (tilted < sum ? low : high) = slope;
    }
    // The fewer observations share the sum, the closer each is to its mean. A single one is known exactly.
    const double spread = std::sqrt(std::max(tiny, 1.0 - ratio(own.variance, variance)));
    double above = 0.0;
    for (std::size_t i = 0; i < cells; ++i) {
        const double beyond = own.mean + (own.at(i) - own.mean) * spread - target;
        above += own.share[i] * std::clamp(beyond / (spread * own.width / cells) + 0.5, 0.0, 1.0);
    }
    return std::isfinite(above) ? std::min(above, 1.0) : 1.0;
}

// The sum limits how many of a bucket's observations can lie on either side of the target.
std::pair<double, double> bounds_by_sum(const LatencyHistogram& h, std::size_t own, double target) {
    double least = h.sum_ms;  // of the own bucket's part of the sum
    double most = h.sum_ms;
    const auto low_of = [&h](std::size_t i) { return i == 0 ? 0.0 : h.up_to_ms[i - 1]; };
    for (std::size_t i = 0; i < std::min(h.counts.size(), h.up_to_ms.size()); ++i) {
        if (i == own || !(h.counts[i] > 0.0)) continue;
        least -= h.counts[i] * h.up_to_ms[i];
        most -= h.counts[i] * low_of(i);
    }
    const double count = h.counts[own];
    const double low = low_of(own);
    const double high = h.up_to_ms[own];
    if (!(most > count * low && least <= count * high)) return {0.0, count};  // the sum is missing or wrong
    return {std::clamp(ratio(std::max(0.0, least - count * target), high - target), 0.0, count),
            std::min(count, ratio(most - count * low, target - low, count))};
}

}  // namespace

double count_of(const LatencyHistogram& h) { return std::accumulate(h.counts.begin(), h.counts.end(), 0.0); }

double count_around(const LatencyHistogram& h, Millis target) {
    const auto i =
        static_cast<std::size_t>(std::ranges::lower_bound(h.up_to_ms, target.count()) - h.up_to_ms.begin());
    return i < std::min(h.counts.size(), h.up_to_ms.size()) && h.up_to_ms[i] > target.count() ? h.counts[i]
                                                                                              : 0.0;
}

Bounded count_above(const LatencyHistogram& h, Millis target) {
    std::vector<Bucket> buckets;
    std::optional<std::size_t> own;
    std::pair<double, double> possible;
    double above = 0.0;
    double rest = h.sum_ms;
    double low = 0.0;
    for (std::size_t i = 0; i < std::min(h.counts.size(), h.up_to_ms.size()); low = h.up_to_ms[i++]) {
        if (!(h.counts[i] > 0.0)) continue;
        Bucket& b = buckets.emplace_back(Bucket{low, h.up_to_ms[i] - low, h.counts[i]});
        // The bucket without a bound holds the rest of the sum.
        if (std::isinf(b.width)) b.width = 2.0 * std::max(0.0, rest / b.count - low);
        rest -= b.count * (b.low + b.width / 2.0);
        if (low >= target.count()) {
            above += b.count;
        } else if (h.up_to_ms[i] > target.count()) {
            own = buckets.size() - 1;
            possible = bounds_by_sum(h, i, target.count());
        }
    }
    if (!own) return {above, above, above};
    if (buckets.size() > 1) fit_log_normal(buckets, h.sum_ms / count_of(h));
    const Bucket& b = buckets[*own];
    const double likely = b.count * share_above(buckets, b, h.sum_ms, target.count());
    const auto [least, most] = possible;
    return {above + least, above + std::max(least, std::min(likely, most)), above + most};
}

}  // namespace dynaplan::plan::pipeline
