#include "plan/pipeline/measure/recent_values.hpp"

#include <algorithm>
#include <cmath>

#include "plan/pipeline/measure/histogram.hpp"
#include "plan/pipeline/measure/scales.hpp"

namespace dynaplan::plan::pipeline {

namespace {

constexpr double bins_per_doubling = 6.0;
constexpr double fewest_values = 10.0;
constexpr double forgotten_count = 1e-3;  // less is dropped

double value_at(double position) { return std::exp2(position / bins_per_doubling); }

}  // namespace

double RecentValues::position_of(double value) {
    return value > 1.0 ? std::min(bins_per_doubling * std::log2(value), static_cast<double>(bins)) : 0.0;
}

void RecentValues::add(double value, double count) {
    const std::size_t bin = std::min(static_cast<std::size_t>(position_of(value)), bins - 1);
    if (count > 0.0) counts_[bin] += std::min(count, max_count);
}

void RecentValues::spread(double low, double high, double count) {
    double from = low;
    for (auto next = static_cast<std::size_t>(position_of(low)) + 1; from < high; ++next) {
        const double to = next < bins ? std::min(high, value_at(static_cast<double>(next))) : high;
        add((from + to) / 2.0, count * (to - from) / (high - low));
        from = to;
    }
}

void RecentValues::add(const LatencyHistogram& histogram) {
    const bool single = count_of(histogram) == 1.0;
    double rest_ms = histogram.sum_ms;
    for (std::size_t i = 0; i < std::min(histogram.counts.size(), histogram.up_to_ms.size()); ++i) {
        const double count = histogram.counts[i];
        const double low = i == 0 ? 0.0 : histogram.up_to_ms[i - 1];
        const double high = histogram.up_to_ms[i];
        if (count <= 0.0) continue;
        if (single && rest_ms > low && rest_ms <= high) {
            add(rest_ms, count);
        } else if (std::isfinite(high)) {
            spread(low, high, count);
            rest_ms -= count * (low + high) / 2.0;
        } else if (i > 0) {  // a mean without any bucket would hide the tail
            add(std::max(low, rest_ms / count), count);
        }
    }
}

void RecentValues::age(double seconds) {
    const double kept = std::exp(-seconds / usual_window_s);
    for (double& count : counts_) count = count > forgotten_count ? kept * count : 0.0;
}

double RecentValues::count_above(double value) const {
    const double position = position_of(value);
    double sum = 0.0;
    for (auto bin = static_cast<std::size_t>(position); bin < bins; ++bin)
        sum += counts_[bin] * std::min(1.0, static_cast<double>(bin + 1) - position);
    return sum;
}

std::optional<double> RecentValues::quantile(double share) const {
    const double total = count_above(0.0);
    if (total < fewest_values) return std::nullopt;
    double rest = share * total;
    for (std::size_t bin = 0; bin < bins; ++bin) {
        if (rest < counts_[bin]) return value_at(static_cast<double>(bin) + rest / counts_[bin]);
        rest -= counts_[bin];
    }
    return std::nullopt;
}

}  // namespace dynaplan::plan::pipeline
