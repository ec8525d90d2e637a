#include "forecast/prophet/prophet_terms.hpp"

#include <algorithm>
#include <chrono>
#include <cmath>
#include <cstddef>
#include <numbers>

#include "core/assert.hpp"

namespace dynaplan::forecast {

namespace {

using Days = std::chrono::duration<double, std::ratio<86'400>>;

// Specification, traffic and profiles 4.5. A season takes part when the window spans `span` and its points
// are closer together than `spacing`.
struct Rule {
    Season season;
    Days span;
    Days spacing;
};
constexpr Rule rules[] = {{{"yearly", 365.25, 10}, Days{730.0}, Days::max()},
                          {{"weekly", 7.0, 3}, Days{14.0}, Days{7.0}},
                          {{"daily", 1.0, 4}, Days{2.0}, Days{1.0}}};
constexpr std::int64_t kinks_most = 25;
constexpr double days_at_start = 19723.0;  // from 1970-01-01 to 2024-01-01

// So many of the points in the first four fifths, evenly spread, the very first left out.
std::vector<std::int64_t> kinks_of(std::int64_t points) {
    const std::int64_t reach = points * 4 / 5;
    const std::int64_t count = std::min(kinks_most, reach - 1);
    std::vector<std::int64_t> places;
    for (std::int64_t i = 1; i <= count; ++i) {
        const double place =
            static_cast<double>(i) * (static_cast<double>(reach - 1) / static_cast<double>(count));
        places.push_back(std::llrint(place));  // halves to even
    }
    return places;
}

}  // namespace

ProphetTerms::ProphetTerms(std::int64_t points, std::int64_t first, Seconds step)
    : points_{points}, first_{first}, step_{step}, kinks_{kinks_of(points)} {
    DYNAPLAN_ASSERT(points >= 2);
    const Days span = static_cast<double>(points - 1) * step;
    for (const Rule& rule : rules) {
        if (span < rule.span || !(Days{step} < rule.spacing)) continue;
        seasons_.push_back(rule.season);
        waves_ += 2 * rule.season.order;
    }
}

void ProphetTerms::waves_at(std::int64_t index, std::span<double> out) const {
    if (seasons_.empty()) return;
    const double seconds = std::floor(static_cast<double>(first_ + index) * step_.count());
    const double days = days_at_start + seconds / 86'400.0;
    std::size_t place = 0;
    for (const Season& season : seasons_) {
        const double angle =
            2.0 * std::numbers::pi * std::fmod(days, season.period_days) / season.period_days;
        const double sine = std::sin(angle);
        const double cosine = std::cos(angle);
        double wave_sine = sine;
        double wave_cosine = cosine;
        for (int i = 0; i < season.order; ++i) {
            out[place++] = wave_sine;
            out[place++] = wave_cosine;
            const double next = wave_sine * cosine + wave_cosine * sine;  // of the sum of two angles
            wave_cosine = wave_cosine * cosine - wave_sine * sine;
            wave_sine = next;
        }
    }
}

}  // namespace dynaplan::forecast
