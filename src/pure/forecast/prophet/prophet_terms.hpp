// What the Prophet model of one window consists of (specification, traffic and profiles 4.5): a line, the
// places where it may kink, and the seasonal waves that the window is long enough to show.
//
// A point is named by its index in the window: 0 is the oldest, points() the first one to be forecast. The
// time of the trend runs from 0 to 1 over the window; waves run on the calendar, where the series began at
// 2024-01-01T00:00:00 and every stored value is one step.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

#include "core/units.hpp"

namespace dynaplan::forecast {

inline constexpr int waves_most = 34;  // sines and cosines of all seasons together

struct Season {
    std::string_view name;
    double period_days = 0.0;
    int order = 0;  // that many waves, a sine and a cosine each
    bool operator==(const Season&) const = default;
};

class ProphetTerms {
public:
    // `first` counts the values that the series had before the window. At least two points.
    ProphetTerms(std::int64_t points, std::int64_t first, Seconds step);

    [[nodiscard]] std::int64_t points() const { return points_; }
    // Where the slope may change, ascending.
    [[nodiscard]] std::span<const std::int64_t> kinks() const { return kinks_; }
    [[nodiscard]] std::span<const Season> seasons() const { return seasons_; }
    [[nodiscard]] std::int64_t waves() const { return waves_; }  // sines and cosines of all seasons

    [[nodiscard]] double time_at(std::int64_t index) const {
        return static_cast<double>(index) / static_cast<double>(points_ - 1);
    }
    // Sine and cosine of each wave, season by season: `out` holds waves() numbers.
    void waves_at(std::int64_t index, std::span<double> out) const;

private:
    std::int64_t points_;
    std::int64_t first_;
    Seconds step_;
    std::vector<std::int64_t> kinks_;
    std::vector<Season> seasons_;
    std::int64_t waves_ = 0;
};

}  // namespace dynaplan::forecast
