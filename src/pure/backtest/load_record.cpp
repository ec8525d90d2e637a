#include "backtest/load_record.hpp"

#include <cmath>
#include <limits>

#include "forecast/load/scales.hpp"

namespace dynaplan::backtest {

namespace {

constexpr double steps_per_log = 2000.0;  // a step is 0.05% of the load

std::uint16_t code_of(double load) {
    constexpr double largest = std::numeric_limits<std::uint16_t>::max();
    const double code =
        load > 0.0 ? std::round(steps_per_log * std::log1p(load / forecast::negligible_load)) : 0.0;
    return static_cast<std::uint16_t>(std::min(largest, 1.0 + code));
}

double value_of(std::uint16_t code) {
    return forecast::negligible_load * std::expm1((code - 1) / steps_per_log);
}

}  // namespace

// An interval counts for the minute in which it ends. A long one also counts for those that it covers.
void LoadRecord::add(double end, double seconds, double load) {
    const double minute = std::floor(end / minute_s);
    if (minute != open_minute_) {
        const double passed = minute - open_minute_;
        if (!(passed > 0.0 && passed <= static_cast<double>(kept_minutes)) ||
            (minutes_.empty() && open_s_ <= 0.0)) {
            minutes_.clear();
        } else {
            minutes_.push_back(open_s_ > 0.0 ? code_of(open_work_ / open_s_) : std::uint16_t{0});
            for (auto back = static_cast<std::size_t>(passed) - 1; back > 0; --back) {
                const bool covered = minute_s * (minute - static_cast<double>(back) + 0.5) > end - seconds;
                minutes_.push_back(covered ? code_of(load / unit_) : std::uint16_t{0});
            }
            if (size() > kept_minutes) minutes_.erase(minutes_.begin(), minutes_.end() - kept_minutes);
        }
        open_minute_ = minute;
        open_work_ = open_s_ = 0.0;
    }
    open_work_ += load / unit_ * seconds;
    open_s_ += seconds;
}

void LoadRecord::erase(double from, double until) {
    for (std::size_t minute = 0; minute < size(); ++minute) {
        if (touches(minute, from, until)) minutes_[minute] = 0;
    }
    if (until > minute_s * open_minute_ && from < minute_s * (open_minute_ + 1.0)) open_work_ = open_s_ = 0.0;
}

void LoadRecord::scale_before(double lag_s, double factor) {
    for (std::size_t minute = 0; minute < size(); ++minute) {
        if (minutes_[minute] != 0 && end_of(minute) <= minute_s * open_minute_ - lag_s)
            minutes_[minute] = code_of(factor * value_of(minutes_[minute]));
    }
}

std::optional<double> LoadRecord::load_of(std::size_t minute) const {
    return minutes_[minute] == 0 ? std::nullopt : std::optional{unit_ * value_of(minutes_[minute])};
}

double LoadRecord::known_s(double from, double until) const {
    double seconds = 0.0;
    for (std::size_t minute = 0; minute < size(); ++minute)
        seconds += minutes_[minute] != 0 && !touches(minute, from, until) ? minute_s : 0.0;
    return seconds;
}

}  // namespace dynaplan::backtest
