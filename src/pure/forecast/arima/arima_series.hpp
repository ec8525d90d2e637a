// A history as an ARMA model sees it, and the way back. In this order: log1p where asked for; a power of two
// as the unit, so that nothing overflows and no digit changes; d plain differences.
#pragma once

#include <array>
#include <cstdint>
#include <span>
#include <vector>

namespace dynaplan::forecast {

struct Differencing {
    std::int32_t d = 0;  // plain differences, 0 to 2
    bool log1p = false;
    bool operator==(const Differencing&) const = default;

    template <class Archive>
    void archive(Archive& a) {
        a(d, log1p);
    }
};

class ArimaSeries {
public:
    // The history is finite, not negative, and longer than d.
    ArimaSeries(std::span<const double> history, const Differencing&);

    [[nodiscard]] std::span<const double> values() const { return values_; }
    [[nodiscard]] bool constant() const;  // but for the rounding of the differences

    // What 1 among values() stands for in the history, on the logarithmic scale where log1p is asked for: its
    // logarithm, and numbers from here to there and back.
    [[nodiscard]] double log_unit() const;
    [[nodiscard]] double outside(double value) const;
    [[nodiscard]] double inside(double value) const;

    // In place: forecasts of values() become forecasts of the history; infinite where they overflow.
    void restore(std::span<double> ahead) const;

private:
    Differencing how_;
    int exponent_ = 0;  // the unit is 2 to this power
    std::vector<double> values_;
    std::array<double, 2> last_{};  // the last value before each plain difference
};

}  // namespace dynaplan::forecast
