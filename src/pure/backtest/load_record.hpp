// The load of the last week by minute. A tuner learns from it again when an operator takes a period out.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "core/tuning.hpp"

namespace dynaplan::backtest {

// Times are in seconds from any origin, and loads in replicas.
class LoadRecord {
public:
    static constexpr double minute_s = 60.0;

    void add(double end, double seconds, double load);
    // Takes out every minute that the period touches.
    void erase(double from, double until);
    // The unit of load has changed.
    void scale(double factor) { unit_ *= factor; }
    // The same, if it did so `lag_s` ago.
    void scale_before(double lag_s, double factor);

    [[nodiscard]] std::size_t size() const { return minutes_.size(); }
    [[nodiscard]] double end_of(std::size_t minute) const {
        return minute_s * (open_minute_ - static_cast<double>(size() - 1 - minute));
    }
    // Empty if it is not known.
    [[nodiscard]] std::optional<double> load_of(std::size_t minute) const;
    // The time whose load is known, outside a period.
    [[nodiscard]] double known_s(double from, double until) const;

    template <class Archive>
    void archive(Archive& a) {
        a(minutes_, unit_, open_minute_, open_work_, open_s_);
        if constexpr (Archive::reading) {
            if (!(unit_ > 0.0) || size() > kept_minutes) *this = {};
        }
    }

private:
    static constexpr auto kept_minutes = static_cast<std::size_t>(longest_forgotten_s / minute_s);

    [[nodiscard]] bool touches(std::size_t minute, double from, double until) const {
        return end_of(minute) > from && end_of(minute) - minute_s < until;
    }

    std::vector<std::uint16_t> minutes_;  // on a logarithmic scale, oldest first; 0 is unknown
    double unit_ = 1.0;
    double open_minute_ = 0.0;  // its number
    double open_work_ = 0.0;    // in `unit_`
    double open_s_ = 0.0;
};

}  // namespace dynaplan::backtest
