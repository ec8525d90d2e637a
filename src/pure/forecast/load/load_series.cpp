#include "forecast/load/load_series.hpp"

#include <algorithm>
#include <cmath>

#include "forecast/load/scales.hpp"

namespace dynaplan::forecast {

namespace {

constexpr double longest_level_s = 600.0;        // a day's load changes little in this time
constexpr double chance_deviations = 2.5;        // a larger difference between two means is a change
constexpr double young_noise_s = 60.0;           // until then, no sample of the noise counts as an outlier
constexpr double noise_window_s = 600.0;         // enough intervals for an error of 10%
constexpr std::size_t trend_shortest_steps = 5;  // per block; a faster rise is treated as a jump
constexpr double trend_unevenness = 3.0;         // a slope counts up to this many times its flattest part
constexpr double trend_reach_blocks = 9.0;       // a trend seen over 4 blocks is not trusted much further

}  // namespace

std::size_t LoadSeries::steps_in(double seconds) const {
    return static_cast<std::size_t>(std::max(1.0, std::round(seconds / step_s_)));
}

void LoadSeries::add(double load) {
    sums_.push_back(sums_.back() + load);
    if (const std::size_t kept = steps_in(kept_s); size() > 2 * kept) {
        sums_.erase(sums_.begin(), sums_.end() - static_cast<std::ptrdiff_t>(kept) - 1);
        const double base = sums_.front();
        for (double& sum : sums_) sum -= base;
    }
    measure_noise(dispersion_, 1, size() > 4 ? 2 : 1);
    const std::size_t block = steps_in(swing_window_s);
    measure_noise(swing_, block, block);
}

// Second differences measure noise without the trend. Their mean size is 1.95 standard deviations.
void LoadSeries::measure_noise(Noise& noise, std::size_t block, std::size_t lag) const {
    constexpr double per_deviation = 1.95;
    const std::size_t span = 2 * lag + block;
    if (size() < span || mean(span) < negligible_load) return;
    double sample = std::abs(mean(block) - 2.0 * mean(block, lag) + mean(block, 2 * lag)) / per_deviation /
                    std::sqrt(mean(span));
    if (noise.seconds > young_noise_s)
        sample = std::min(sample, clear_deviations * noise.at_one + negligible_load);
    noise.seconds = std::min(noise.seconds + step_s_, noise_window_s);
    noise.at_one += (sample - noise.at_one) * step_s_ / noise.seconds;
}

double LoadSeries::swing(double load) const {
    const double independent = dispersion_.at_one / std::sqrt(static_cast<double>(steps_in(swing_window_s)));
    return std::max(swing_.at_one, independent) * std::sqrt(std::max(load, 0.0));
}

void LoadSeries::scale(double factor) {
    for (double& sum : sums_) sum *= factor;
    dispersion_.at_one *= std::sqrt(factor);
    swing_.at_one *= std::sqrt(factor);
}

double LoadSeries::mean(std::size_t steps, std::size_t back) const {
    if (back >= size()) return 0.0;
    const std::size_t end = size() - back;
    const std::size_t count = std::min(steps, end);
    return std::max(0.0, (sums_[end] - sums_[end - count]) / static_cast<double>(count));
}

double LoadSeries::noise(double load) const { return dispersion_.at_one * std::sqrt(std::max(load, 0.0)); }

// Widens the window while its mean stays within the confidence interval of every shorter one.
double LoadSeries::recent_level() const {
    const std::size_t longest = std::min(size(), steps_in(shortest_level_s));
    const double deviation = clear_deviations * noise(std::max(mean(1), mean(longest)));
    std::size_t accepted = 1;
    double low = mean(1) - deviation;
    double high = mean(1) + deviation;
    while (accepted < longest) {
        const std::size_t steps = std::min(longest, accepted + 1 + accepted / 2);
        const double m = mean(steps);
        if (m < low || m > high) return mean((accepted + 1) / 2);
        const double interval = deviation / std::sqrt(static_cast<double>(steps));
        low = std::max(low, m - interval);
        high = std::min(high, m + interval);
        accepted = steps;
    }
    return mean(accepted);
}

// The same for longer windows, with the intervals that random arrivals explain.
double LoadSeries::level(double chance) const {
    const std::size_t shortest = steps_in(shortest_level_s);
    const std::size_t longest = std::min(size(), steps_in(level_s(chance)));
    const double recent = recent_level();
    double low = -HUGE_VAL;
    double high = HUGE_VAL;
    double accepted = recent;
    for (std::size_t steps = shortest; steps < longest;) {
        const std::size_t next = std::min(longest, steps + (steps + 1) / 2);
        const double interval =
            chance_deviations * chance *
            std::sqrt(mean(next) * swing_window_s / (step_s_ * static_cast<double>(steps)));
        low = std::max(low, accepted - interval);
        high = std::min(high, accepted + interval);
        if (mean(next) < low || mean(next) > high) return steps > 2 * shortest ? mean(steps / 2) : recent;
        accepted = mean(next);
        steps = next;
    }
    return accepted;
}

double LoadSeries::level_s(double chance) const {
    constexpr double error_share = 0.05;  // of the mean; a load drifts as much
    const double load = std::max(negligible_load, mean(steps_in(level_window_s)));
    return std::clamp(swing_window_s * chance * chance / (load * error_share * error_share), shortest_level_s,
                      longest_level_s);
}

double LoadSeries::highest() const {
    const std::size_t block = steps_in(level_window_s);
    double most = mean(block);
    for (std::size_t back = block / 2; back + block <= std::min(size(), steps_in(kept_s));
         back += 1 + block / 2)
        most = std::max(most, mean(block, back));
    return most;
}

// A trend is a rise through four consecutive blocks. A jump leaves at least one of the three differences
// flat.
double LoadSeries::ahead(double seconds, double chance) const {
    double most = level(chance);
    const std::size_t longest = std::min(size(), steps_in(kept_s)) / 4;
    for (std::size_t block = trend_shortest_steps; block <= longest; block += 1 + block / 3) {
        const auto width = static_cast<double>(block);
        const double newest = mean(block);
        const double second = mean(block, block);
        const double third = mean(block, 2 * block);
        const double oldest = mean(block, 3 * block);
        const double error = swing(newest) * std::sqrt(2.0 * swing_window_s / step_s_ / width);
        if (newest - oldest <= clear_deviations * error) continue;
        const double weakest = std::min({newest - second, second - third, third - oldest});
        const double rise = std::min(
            std::clamp((newest - third) / 2.0, newest - second - error / 2.0, newest - second + error),
            trend_unevenness * weakest);
        if (3.0 * trend_unevenness * weakest < newest - oldest) continue;
        const double now = std::min(newest + rise / 2.0, mean((block + 1) / 2) + rise / 4.0);
        // A rise that barely stands out from the noise is not followed far.
        const double reach = trend_reach_blocks * (1.0 - clear_deviations * error / (newest - oldest));
        most = std::max(most, now + rise * std::min(seconds / step_s_ / width, reach));
    }
    return most;
}

}  // namespace dynaplan::forecast
