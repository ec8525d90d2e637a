// The recent load of a role in equal steps, and what it implies: noise, level and trend.
#pragma once

#include <cstddef>
#include <vector>

#include "core/archive.hpp"

namespace dynaplan::forecast {

class LoadSeries {
public:
    static constexpr double kept_s = 1200.0;         // slower changes are left to the predictor
    static constexpr double clear_deviations = 3.5;  // from noise; many windows are tested at each tick

    explicit LoadSeries(double step_s) : step_s_{step_s} {}

    void add(double load);
    void scale(double factor);
    void clear() { *this = LoadSeries{step_s_}; }

    [[nodiscard]] std::size_t size() const { return sums_.size() - 1; }
    [[nodiscard]] std::size_t steps_in(double seconds) const;
    // The mean of up to `steps` values that end `back` steps ago.
    [[nodiscard]] double mean(std::size_t steps, std::size_t back = 0) const;
    // The standard deviation of one value at this load.
    [[nodiscard]] double noise(double load) const;
    // The same for a mean over swing_window_s. Bursty traffic swings more than independent values would.
    [[nodiscard]] double swing(double load) const;
    // The mean over the longest recent window in which the load did not change.
    // It can be longer than a minute if a swing of `chance` at a load of 1 hides smaller changes.
    [[nodiscard]] double level(double chance = 0.0) const;
    // The longest such window.
    [[nodiscard]] double level_s(double chance) const;
    static constexpr double shortest_level_s = 60.0;  // a longer mean lags behind a load that wanders
    // The highest mean of level_window_s within kept_s.
    [[nodiscard]] double highest() const;
    // The level, or where a steady rise leads within `seconds`. A single jump is not extrapolated.
    [[nodiscard]] double ahead(double seconds, double chance = 0.0) const;

    template <class Archive>
    void archive(Archive& a) {
        double step_s = step_s_;
        a(step_s, sums_, dispersion_, swing_, Dropped<std::size_t>{});
        if constexpr (Archive::reading) {
            if (step_s != step_s_ || sums_.empty()) clear();
        }
    }

private:
    [[nodiscard]] double recent_level() const;
    struct Noise {
        double at_one = 0.0;   // standard deviation at a load of 1; it grows with the square root of the load
        double seconds = 0.0;  // of evidence
        template <class Archive>
        void archive(Archive& a) {
            a(at_one, seconds);
        }
    };
    void measure_noise(Noise&, std::size_t block, std::size_t lag) const;

    double step_s_;
    std::vector<double> sums_{0.0};  // cumulative
    Noise dispersion_;
    Noise swing_;
};

}  // namespace dynaplan::forecast
