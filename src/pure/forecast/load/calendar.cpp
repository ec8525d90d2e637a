#include "forecast/load/calendar.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <span>

#include "forecast/load/bridge.hpp"

namespace dynaplan::forecast {

void Calendar::add(double level, double seconds) {
    constexpr std::size_t kept = week_days * buckets_per_day + 2;
    const auto load = static_cast<float>(level);
    if (peaks_.empty()) peaks_.push_back(load);
    peaks_.back() = std::max(peaks_.back(), load);
    open_s_ += std::clamp(seconds, 0.0, static_cast<double>(kept) * bucket_s);
    const double closed = std::floor(open_s_ / bucket_s);
    open_s_ -= closed * bucket_s;
    peaks_.insert(peaks_.end(), static_cast<std::size_t>(closed), load);
    if (peaks_.size() > kept) peaks_.erase(peaks_.begin(), peaks_.end() - kept);
}

void Calendar::scale(double factor) {
    for (float& load : peaks_) load *= static_cast<float>(factor);
}

void Calendar::leave_out(double from_ago_s, double until_ago_s) {
    const double rest_s = bucket_s - open_s_;
    bridge(peaks_, (from_ago_s + rest_s) / bucket_s, (until_ago_s + rest_s) / bucket_s);
}

std::span<const float> Calendar::yesterday() const {
    return std::span{peaks_}.last(peaks_.size() > buckets_per_day ? buckets_per_day + 1 : 0);
}

std::optional<double> Calendar::peak(std::size_t days_ago, double seconds) const {
    const std::size_t back = days_ago * buckets_per_day + 1;
    if (peaks_.size() <= back) return std::nullopt;
    const auto buckets = static_cast<std::size_t>((open_s_ + seconds) / bucket_s) + 1;
    return static_cast<double>(std::ranges::max(std::span{peaks_}.last(back).first(std::min(back, buckets))));
}

std::optional<double> Calendar::ahead(std::size_t days_ago, double level, double seconds) const {
    constexpr double least_rise_factor = 1.15;  // the peaks of neighboring buckets differ by less
    const std::optional<double> highest = peak(days_ago, seconds);
    if (!highest) return std::nullopt;
    const auto before = static_cast<double>(peaks_[peaks_.size() - days_ago * buckets_per_day - 2]);
    // A rise that has come early today does not come again.
    const double risen = std::min(*highest, level + *highest - before);
    return risen > least_rise_factor * level ? risen : level;
}

double Calendar::usually_ahead(double level, double seconds) const {
    std::array<double, 3> days{};
    for (std::size_t i = 0; i < days.size(); ++i) days.at(i) = ahead(i + 1, level, seconds).value_or(level);
    std::ranges::sort(days);
    return days[1];
}

}  // namespace dynaplan::forecast
