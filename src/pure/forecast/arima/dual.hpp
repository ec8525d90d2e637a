// A number with its derivatives by `width` unknowns, which every operation carries along (forward
// differentiation): f(x + e) = f(x) + f'(x) e. The derivatives are an array of a size known to the compiler,
// so each operation is a few vector instructions at any optimisation level. Width 0 is a plain number.
#pragma once

#include <Eigen/Core>

namespace dynaplan::forecast {

template <int width>
struct Dual {
    using Slope = Eigen::Array<double, width, 1>;

    double value = 0.0;
    Slope slope = Slope::Zero();

    Dual() = default;
    Dual(double constant) : value{constant} {}  // NOLINT: a constant is a dual without slope
    Dual(double v, const Slope& s) : value{v}, slope{s} {}

    Dual& operator+=(const Dual& b) {
        value += b.value;
        slope += b.slope;
        return *this;
    }
    friend Dual operator+(const Dual& a, const Dual& b) { return {a.value + b.value, a.slope + b.slope}; }
    friend Dual operator-(const Dual& a, const Dual& b) { return {a.value - b.value, a.slope - b.slope}; }
    friend Dual operator*(const Dual& a, const Dual& b) {
        return {a.value * b.value, a.value * b.slope + b.value * a.slope};
    }
};

}  // namespace dynaplan::forecast
