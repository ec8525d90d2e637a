// Compares each forecast with the load that came one horizon later. The error is reported, and it sizes the
// margin if a setting fixes that.
#pragma once

#include <array>
#include <cstddef>
#include <deque>

#include "core/archive.hpp"

namespace dynaplan::plan::pipeline {

class ForecastError {
public:
    // Takes one step: the load now, and the forecast for `lead` steps later. `prior` is the error to expect
    // without evidence.
    void add(double load, double forecast, std::size_t lead, double step_s, double prior);
    // The load has a gap, so the forecasts that wait cannot be compared.
    void interrupt() { waiting_.clear(); }
    void scale(double factor);

    // The mean distance of the load from its forecast, as a share of the load.
    [[nodiscard]] double share(double prior) const;

    template <class Archive>
    void archive(Archive& a) {
        Dropped<double> gone;
        a(Dropped<std::deque<std::array<double, 3>>>{}, errors_, loads_, seconds_, gone, gone, waiting_);
    }

private:
    std::deque<double> waiting_;  // oldest first
    double errors_ = 0.0;         // decayed sums
    double loads_ = 0.0;
    double seconds_ = 0.0;
};

}  // namespace dynaplan::plan::pipeline
