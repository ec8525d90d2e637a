// The level of the latest values, carried on with their trend: for series of short steps, where what matters
// is how fast the last minutes rose or fell, and no season can be seen.
//
// Level and trend are those of a straight line through the latest values: as many of them as such a line
// explains, apart from their noise. So a steady load gets a calm forecast out of four minutes, and a jump one
// out of what came after it. A trend counts by as much as it exceeds what noise alone makes.
//
// Values are taken for rates of events that come by chance: their variance is proportional to their mean.
#pragma once

#include <cstddef>
#include <optional>
#include <vector>

#include "forecast/base/predictor.hpp"

namespace dynaplan::forecast {

class Trend final : public Predictor {
public:
    Trend() : Predictor{ForecastBound::zero, Studies::apart} {}

private:
    struct Line {
        double level = 0.0;  // at the latest value
        double slope = 0.0;  // for each value
    };

    void take(double value) override;
    Result<double> forecast(std::int64_t windows) override;
    void archive_own(StateWriter& a) override { a(values_); }
    void archive_own(StateReader& a) override {
        a(values_);
        line_.reset();
    }

    // Variance over mean, by the differences of neighbours.
    [[nodiscard]] double dispersion() const;
    // Through the last `count` values; nothing where they do not lie along a line.
    [[nodiscard]] std::optional<Line> through(std::size_t count, double dispersion) const;
    [[nodiscard]] Line latest() const;

    std::vector<double> values_;  // the latest ones, oldest first
    std::optional<Line> line_;    // of values_, once it was asked for
};

}  // namespace dynaplan::forecast
